// Names the right command for one that users guess from other tools.
import { commandPositionsIn, commandsInGroup } from './command-aliases.ts'

/** Each pattern matches the first two words of a command line that names no command. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:cluster )?(?:upgrade|update)\b/,
    'To upgrade k3s, change k3s.version in the spec, then run: drover apply -f SPEC\nIf the spec names a channel such as stable: drover apply -f SPEC --upgrade\nFor Drover itself or OS packages: drover upgrade --help',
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
  [
    /^backup\b/,
    "To back up a cluster's datastore now: drover snapshot create CLUSTER\nFor its volumes: drover volume backup CLUSTER",
  ],
]

export const describeGroup = (group: string): string =>
  `Related commands:\n${commandsInGroup(group)
    .map((words) => `  ${['drover', words].join(' ')}\n`)
    .join('')}`

/** Returns the lines to print after "unknown command", or an empty string. */
export const hintForUnknownCommand = (argv: readonly string[]): string => {
  const [first = '', second = ''] = commandPositionsIn(argv).map((at) => argv[at])
  const [, hint] = HINTS.find(([pattern]) => pattern.test(`${first} ${second}`)) ?? []
  if (hint !== undefined) return `${hint}\n`
  return commandsInGroup(first).length > 0 ? describeGroup(first) : ''
}
