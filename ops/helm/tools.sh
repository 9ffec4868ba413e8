# shellcheck shell=bash
# Puts Helm on the PATH. Debian has none.

helm_home=${MIRACH_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/mirach}/helm-${MIRACH_HELM:=4.2.0}
[ -x "$helm_home/bin/helm" ] ||
  micromamba create --yes --quiet --prefix "$helm_home" --channel conda-forge "kubernetes-helm=$MIRACH_HELM"
PATH=$(realpath "$helm_home")/bin:$PATH
