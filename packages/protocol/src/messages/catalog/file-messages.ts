/** Messages about the spec's files and registries. */
export const FILE_MESSAGES = {
  'why.config.files': "files on {host} don't match the spec: {files}",
  'why.config.files.same': '{host} already has {files}, which Drover now manages; nothing restarts',
  'finding.file-unlisted': "{option} names {path}, which the spec doesn't deliver to {hosts}",
  'finding.file-missing':
    "{option} names {path}, which is missing on {hosts} and which the spec doesn't deliver",
  'finding.file-removed': '{option} still names {path}, which the spec no longer delivers to {hosts}',
  'finding.file-overwritten':
    "{path} on {hosts} wasn't written by Drover, and the spec's content replaces it",
  'finding.file-link': "{link} on {hosts} is a symbolic link, so Drover won't write {path}",
  'finding.file-destination': '{path} {reason} on {hosts}',
  'finding.file-syntax': "{path} isn't valid YAML in its line {line}, so k3s may not start with it",
  'finding.file-host': "{path} is for {name}, which isn't a host of this cluster",
  'finding.registries-unlisted':
    "{path} exists on {hosts} but not on {without}, and the spec doesn't deliver it",
  'finding.no-mirrors':
    'embedded-registry shares only the images of registries that are listed as mirrors, and the spec lists none',
  'finding.registry-port':
    'registries.configs has {name}, but k3s looks up the settings of {endpoint} with the port',
} as const

/** The remedy for each finding about files and registries. */
export const FILE_FIXES = {
  'finding.file-unlisted': 'so that new and replaced hosts get it, {fix}',
  'finding.file-missing': '{fix}',
  'finding.file-removed': 'remove that setting too, or {fix}',
  'finding.file-overwritten': 'if you still need the old content, copy it before you approve',
  'finding.file-link': 'replace the link with what it points to, or choose another path',
  'finding.file-destination': 'correct the path, or limit the entry with hosts',
  'finding.file-syntax': 'correct that line of the file',
  'finding.file-host': 'correct the name under hosts in that entry of files',
  'finding.registries-unlisted': 'copy its content into the spec, under registries',
  'finding.no-mirrors': 'add this to the spec: registries: { mirrors: { "*": {} } }',
  'finding.registry-port': 'rename that entry to "{endpoint}"',
} as const
