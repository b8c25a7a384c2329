import { readFileSync } from 'node:fs'

/** The environment and Node.js options that a systemd unit sets. */
export type SystemdUnitSettings = {
  readonly env: Readonly<Record<string, string>>
  readonly options: readonly string[]
}

/** Reads a Drover systemd unit, so that a benchmark can start the program with the same settings. */
export const readUnitSettings = (name: 'drover-agent' | 'drover-coordinator'): SystemdUnitSettings => {
  const unit = readFileSync(new URL(`../../deploy/systemd/${name}.service`, import.meta.url), 'utf8')
  const assignments = [...unit.matchAll(/^Environment=(.*)$/gm)].flatMap(([, line = '']) => line.split(' '))
  const [, command = ''] = /^ExecStart=\S+\/node (.*)$/m.exec(unit) ?? []
  const args = command.split(' ')
  const env = Object.fromEntries(
    assignments.map((word): [string, string] => [
      word.split('=', 1)[0] ?? '',
      word.slice(word.indexOf('=') + 1),
    ]),
  )
  return {
    env,
    options: args.slice(
      0,
      args.findIndex((word) => !word.startsWith('--')),
    ),
  }
}
