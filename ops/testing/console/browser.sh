# shellcheck shell=bash
# A headless Chromium beside a cluster. $session is its address for WebDriver's calls.
# shellcheck source=ops/testing/clusters.sh
. "${BASH_SOURCE%/*}/../clusters.sh"

call() { curl -sS --fail-with-body --noproxy '*' -H 'Content-Type: application/json' "$@"; }

start_browser() { # OPTION
    local driver=http://127.0.0.1:9515
    serve browser chromedriver --port=9515
    await call "$driver/status"
    session=$driver/session/$(call "$driver/session" -d '{"capabilities": {"alwaysMatch": {"acceptInsecureCerts": true,
        "goog:chromeOptions": {"args": ["--headless", "--no-sandbox", "--no-proxy-server", "--remote-debugging-pipe",
        "'"$1"'"]}}}}' | jq -r .value.sessionId)
    trap 'close_browser $?' EXIT
}

close_browser() { # EXIT_CODE
    call -X DELETE "$session" >/dev/null || true
    finish "$1"
}
