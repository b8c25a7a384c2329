import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'

const SETTINGS = '/etc/ufw/ufw.conf'
const RULES = '/etc/ufw/user.rules'

/** Installs an enabled ufw with one admin rule and no IPv6. */
export const installSimUfw = (root: string): void => {
  mkdirSync(`${root}/etc/ufw`, { recursive: true })
  writeFileSync(`${root}/usr/sbin/ufw`, '')
  writeFileSync(`${root}${SETTINGS}`, 'ENABLED=yes\n')
  writeFileSync(`${root}${RULES}`, '### tuple ### allow tcp 22 0.0.0.0/0 any 0.0.0.0/0 in\n')
}

const tupleOf = (args: readonly string[]): string => {
  const after = (word: string): string => (args.includes(word) ? (args[args.indexOf(word) + 1] ?? '') : 'any')
  const action = args[0] === 'route' ? 'route:allow' : 'allow'
  return `### tuple ### ${action} ${after('proto')} ${after('port')} ${after('to')} any ${after('from')} in`
}

/** Applies a `ufw` command line to the simulated ufw files. */
export const runSimUfw = (root: string, args: readonly string[]): void => {
  if (args[0] === '--force')
    return writeFileSync(`${root}${SETTINGS}`, `ENABLED=${args[1] === 'enable' ? 'yes' : 'no'}\n`)
  const tuple = tupleOf(args)
  const others = readFileSync(`${root}${RULES}`, 'utf8')
    .split(/(?<=\n)/)
    .filter((line) => !line.startsWith(tuple))
  const own = args.includes('delete')
    ? []
    : [`${tuple} comment=${Buffer.from(args.at(-1) ?? '').toString('hex')}\n`]
  return writeFileSync(`${root}${RULES}`, [...others, ...own].join(''))
}
