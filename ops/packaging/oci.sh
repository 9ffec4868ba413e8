# shellcheck shell=sh
# Functions that make an OCI image from Debian's packages, without a container engine. They need apt, GNU tar and gzip.
#
#   MIRACH_CACHE  where downloaded packages are kept; else ~/.cache/mirach

# unpack_debs ROOT PACKAGE...: those packages and what they depend on, from the sources of this machine's apt.
# Their scripts do not run, so this needs no root. Rejected: debootstrap, which also adds apt, dpkg and Perl's library.
unpack_debs() (
    root=$1
    shift
    debs=${MIRACH_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/mirach}/debs
    mkdir -p "$debs" "$root/var/lib/dpkg"
    for folder in bin sbin lib lib64; do
        mkdir -p "$root/usr/$folder"
        ln -s "usr/$folder" "$root/$folder"
    done
    # To apt, nothing is installed.
    wanted=$(apt-get --simulate --no-install-recommends -o Dir::State::status=/dev/null -o Dir::Cache::pkgcache= \
        install "$@")
    wanted=$(echo "$wanted" | sed -n 's/^Inst \([^ ]*\) (\([^ ]*\) .*/\1=\2/p' | sort)
    cd "$debs" || exit
    # It checks the files that are there already, and gets the others.
    # shellcheck disable=SC2086 # the packages are words
    apt-get -qq -o APT::Sandbox::User="$(id -un)" download $wanted
    for package in $wanted; do
        for deb in "$(echo "$package" | sed 's/=/_/; s/:/%3a/')"_*.deb; do
            dpkg-deb --fsys-tarfile "$deb" | tar --extract --directory "$root" --keep-directory-symlink \
                --no-same-owner --no-same-permissions --exclude=./usr/share/man --exclude=./usr/share/locale
            # Scanners for known flaws read this list.
            printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$deb")" >>"$root/var/lib/dpkg/status"
        done
    done
    mkdir -p "$root/dev" "$root/proc" "$root/sys" "$root/run" "$root/tmp"
    chmod 1777 "$root/tmp"
)

# add_blob LAYOUT FILE TYPE: moves the file into the image, and prints the members of its descriptor.
add_blob() (
    digest=$(sha256sum <"$2" | cut -c1-64)
    printf '"mediaType":"application/vnd.oci.image.%s","digest":"sha256:%s","size":%s' "$3" "$digest" "$(wc -c <"$2")"
    mv "$2" "$1/blobs/sha256/$digest"
)

# write_image FILE TAG CONFIG LAYER...: an OCI archive. CONFIG is the JSON object that says what a container runs,
# and each LAYER is a folder. Their files must have the dates that they are to have in the image.
write_image() (
    file=$1 tag=$2 config=$3
    shift 3
    layout=$(mktemp -d "$file.XXXXXX")
    trap 'rm -rf "$layout"' EXIT
    mkdir -p "$layout/blobs/sha256"
    same='--create --format=gnu --sort=name --owner=0 --group=0 --numeric-owner'
    layers='' ids=''
    for layer in "$@"; do
        # shellcheck disable=SC2086 # the options are words
        tar $same --file "$layout/new" --directory "$layer" .
        ids=$ids${ids:+,}\"sha256:$(sha256sum <"$layout/new" | cut -c1-64)\"
        gzip --no-name "$layout/new"
        layers=$layers${layers:+,}"{$(add_blob "$layout" "$layout/new.gz" layer.v1.tar+gzip)}"
    done
    printf '{"architecture":"%s","os":"linux","config":%s,"rootfs":{"type":"layers","diff_ids":[%s]}}' \
        "$(dpkg --print-architecture)" "$config" "$ids" >"$layout/new"
    config=$(add_blob "$layout" "$layout/new" config.v1+json)
    printf '{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json","config":{%s},"layers":[%s]}' \
        "$config" "$layers" >"$layout/new"
    printf '{"schemaVersion":2,"manifests":[{%s,"annotations":{"org.opencontainers.image.ref.name":"%s"}}]}' \
        "$(add_blob "$layout" "$layout/new" manifest.v1+json)" "$tag" >"$layout/index.json"
    printf '{"imageLayoutVersion":"1.0.0"}' >"$layout/oci-layout"
    # shellcheck disable=SC2086 # the options are words
    tar $same --mtime=@0 --file "$file" --directory "$layout" blobs index.json oci-layout
)

# set_dates FOLDER SECONDS
set_dates() {
    find "$1" -exec touch --no-dereference --date="@$2" {} +
}
