/** Released forms of commands, which work but are shown nowhere, each with the form that is shown. */
export const COMMAND_ALIASES: ReadonlyMap<string, string> = new Map([
  ['spec validate', 'validate'],
  ['spec render', 'render'],
  ['spec schema', 'schema'],
  ['host add', 'add host'],
  ['host join-command', 'join-command'],
  ['host install-line', 'join-command'],
  ['host label', 'label host'],
  ['host drain', 'drain'],
  ['host uncordon', 'uncordon'],
  ['host reboot', 'reboot'],
  ['host shutdown', 'shutdown'],
  ['host declare-off', 'declare-off'],
  ['host ssh', 'ssh'],
  ['host replace', 'replace host'],
  ['cluster adopt', 'adopt'],
  ['cluster release', 'release cluster'],
  ['cluster etcd', 'etcd'],
  ['cluster rotate', 'rotate'],
  ['run pause', 'pause'],
  ['run resume', 'resume'],
  ['run cancel', 'cancel'],
  ['run retry', 'retry'],
  ['upgrade key', 'release-key'],
  ['alert notify', 'notify'],
  ['alert mute', 'mute'],
  ['alert unmute', 'unmute'],
  ['coordinator init', 'init'],
  ['coordinator restore-site', 'restore-site'],
  ['coordinator recovery', 'recovery'],
  ['coordinator audit', 'audit'],
  ['cache bundle', 'bundle'],
  ['cache artifacts', 'artifacts'],
])

/** Returns the positions of the arguments that may name a command. */
export const commandPositionsIn = (argv: readonly string[]): readonly number[] =>
  argv.flatMap((word, at) =>
    /^(?:--context(?:=.*)?|--|help|__complete)$/.test(word) || argv[at - 1] === '--context' ? [] : [at],
  )

export const expandCommandAlias = (argv: readonly string[]): readonly string[] => {
  if (argv.join(' ') === 'help --all') return ['--help', '--all']
  const [group, name] = commandPositionsIn(argv)
  if (group === undefined || name === undefined) return argv
  const words = COMMAND_ALIASES.get([argv[group], argv[name]].join(' '))?.split(' ')
  return words === undefined ? argv : argv.toSpliced(name, 1, ...words).toSpliced(group, 1)
}

/** Lists the commands whose alias begins with this word, such as `host`. */
export const commandsInGroup = (group: string): readonly string[] => [
  ...new Set(
    [...COMMAND_ALIASES].flatMap(([alias, shown]) => (alias.startsWith(`${group} `) ? [shown] : [])),
  ),
]
