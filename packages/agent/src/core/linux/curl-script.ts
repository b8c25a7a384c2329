/**
 * Defines `curl_as NAME ARGUMENT…`, which calls a server on loopback with NAME.crt and NAME.key. They go
 * through pipes, because AppArmor may keep curl from files outside home and temporary folders.
 */
export const CURL_AS_FUNCTION = `curl_as() {
  name=$1; shift
  cat "$name.crt" | { cat "$name.key" | curl --silent --fail --insecure --noproxy '*' --cert /dev/fd/3 --key /dev/stdin "$@"; } 3<&0
}`
