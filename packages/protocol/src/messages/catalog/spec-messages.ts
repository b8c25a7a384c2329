/** Messages that explain how a spec was interpreted. */
export const SPEC_MESSAGES = {
  'spec.read-as': 'line {line} of the spec: {field} {typed} is read as {read}',
  'spec.left-out': 'line {line} of the spec: {field} is empty, so it counts as left out',
  'spec.release.stable': 'k3s {version}, the release that k3s calls stable now',
  'spec.release.latest': 'k3s {version}, the newest release',
  'spec.release.line': 'k3s {version}, the newest stable release of {line}',
  'spec.release.cached': "k3s {version}, the newest in the coordinator's cache",
  'spec.release.unasked':
    "k3s {version}, the newest in the coordinator's cache: what {word} means now can't be looked up ({url}: {reason})",
  'spec.release.kept':
    'k3s {version}, as approved for {word}; drover plan -f SPEC --upgrade looks for a newer release',
  'spec.release.still': 'k3s {version}, as approved for {word}: there is no newer one',
  'spec.release.unsought':
    "k3s {version}, as approved for {word}: a newer one can't be looked up ({url}: {reason})",
  'spec.version-newer':
    'k3s {version} is newer than {known}, the newest that Drover knows: the spec is checked against the rules for {known}',
  'spec.secret-suspected': '{place}: {why}',
  'spec.wildcard':
    "k3s {version} leaves {names} out of the certificate of the API, so kubectl can't connect by such a name: it needs {from} or newer, or each name in tlsSans",
} as const
