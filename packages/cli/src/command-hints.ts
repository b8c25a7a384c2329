// Names the right command for one that users guess from other tools.

/** Each pattern matches the first two words of a command line that names no command. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:cluster )?(?:upgrade|update)\b/,
    'To upgrade k3s: drover upgrade k3s CLUSTER\nFor Drover itself or OS packages: drover upgrade --help',
  ],
  [/^(?:cluster )?(?:create|install|new|bootstrap)\b/, 'To create a cluster: drover up root@HOST'],
  [/^(?:join|scale|add)\b/, 'To add a machine to a cluster: drover up root@HOST --name CLUSTER'],
  [
    /^(?:destroy|down|reset|uninstall|cluster delete)\b/,
    'To remove k3s and its data from the hosts: drover delete cluster CLUSTER\nTo only power them off: drover shutdown CLUSTER',
  ],
  [/^(?:stop|poweroff)\b/, 'To power a cluster off: drover shutdown CLUSTER'],
  [/^restart\b/, "To reboot a host, or a cluster's hosts in turn: drover reboot NAME"],
  [/^cordon\b/, 'To take a host out of service: drover drain HOST'],
  [
    /^(?:list|ls|hosts|nodes|clusters)\b/,
    'To list hosts: drover get hosts\nFor all lists: drover get --help',
  ],
  [/^(?:health|info)\b/, 'For the health of your clusters: drover status'],
  [/^diff\b/, 'To see what a spec would change: drover plan -f SPEC'],
  [/^edit\b/, "To get a cluster's spec: drover get spec CLUSTER\nAfter editing it: drover apply -f SPEC"],
  [
    /^(?:rollback|undo)\b/,
    'To undo a change, apply the earlier spec: drover apply -f SPEC\nTo return to the last snapshot: drover restore CLUSTER --latest',
  ],
  [/^backup\b/, "To back up a cluster's objects and volumes now: drover backup create CLUSTER"],
  [
    /^(?:host|cluster|run|spec|alert|cache) /,
    'Leave out that word, as in drover drain HOST, or drover get clusters for a list.\nAll commands: drover help --all',
  ],
]

export const RESTORE_TABLE = `What have you lost?
  the data in a volume          drover volume restore CLUSTER NAMESPACE/CLAIM
  one file of a volume          drover volume restore-file CLUSTER NAMESPACE/CLAIM PATH
  a namespace, with its data    drover restore CLUSTER -n NAMESPACE
  Kubernetes objects            drover restore CLUSTER --snapshot NAME, or --latest
  hosts, also with the quorum   drover replace host NAME
  a host's disk                 drover replace host NAME --with root@ADDRESS
  the coordinator               drover coordinator restore
  the whole site                drover restore-site root@HOST --from s3://BUCKET/PREFIX
  the recovery key              drover backup key create`

/** Matches the first two words of a command line that asks for a restore, but names no command for one. */
const RESTORE_GUESS =
  /^(?:recover |restore (?:(?:volume|backup|snapshot|host|node|cluster)s?|site|coordinator|etcd|pvc)?$|(?:(?:backup|snapshot|host|node|cluster)s?|site|etcd|recovery) (?:restore|recover)$|(?:volume|coordinator) recover$)/

const commandWordsOf = (argv: readonly string[]): string => {
  const [first = '', second = ''] = argv.filter(
    (word, at) => !/^(?:--context(?:=.*)?|--|help|__complete)$/.test(word) && argv[at - 1] !== '--context',
  )
  return `${first} ${second}`
}

/** `restore site --latest` isn't a guess, because a cluster may have that name. */
export const isRestoreGuess = (argv: readonly string[]): boolean => {
  const words = commandWordsOf(argv)
  const isComplete =
    words.startsWith('restore ') && argv.some((word) => /^-(?:n|-latest|-snapshot|-namespace)\b/.test(word))
  return (
    RESTORE_GUESS.test(words) && !isComplete && !['help', '__complete'].some((word) => argv.includes(word))
  )
}

/** Rewrites the few other spellings of a command to the one that the help shows. */
export const toShownSpelling = (argv: readonly string[]): readonly string[] => {
  if (argv.join(' ') === 'help --all') return ['--help', '--all']
  if (!['host drain', 'host uncordon'].includes(commandWordsOf(argv))) return argv
  const at = argv.findIndex((word, index) => word === 'host' && argv[index - 1] !== '--context')
  return argv.toSpliced(at, 1)
}

/** Returns the lines to print after "unknown command", or an empty string. */
export const hintForUnknownCommand = (argv: readonly string[]): string => {
  const words = commandWordsOf(argv)
  const [, hint] = HINTS.find(([pattern]) => pattern.test(words)) ?? []
  return hint === undefined ? '' : `${hint}\n`
}
