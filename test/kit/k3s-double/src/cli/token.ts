import { randomInt } from 'node:crypto'
import { FatalError } from '../log.ts'

const LETTERS = '0123456789abcdefghijklmnopqrstuvwxyz'
const letters = (count: number): string =>
  Array.from({ length: count }, () => LETTERS[randomInt(LETTERS.length)] ?? '0').join('')

/** Implements `k3s token generate`, which prints a bootstrap token. Other subcommands fail as unsupported. */
export function runTokenCommand(from: {
  readonly given: readonly string[]
  readonly out: (text: string) => void
}): number {
  if (from.given[0] !== 'generate')
    throw new FatalError(`Error: this stand-in has no "token ${from.given[0] ?? ''}"`)
  from.out(`${letters(6)}.${letters(16)}\n`)
  return 0
}
