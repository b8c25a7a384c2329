import { randomInt } from 'node:crypto'
import { sendRequest } from '../agent/client.ts'
import { parseToken } from '../config/token.ts'
import { FatalError } from '../log.ts'

const LETTERS = '0123456789abcdefghijklmnopqrstuvwxyz'
const letters = (count: number): string =>
  Array.from({ length: count }, () => LETTERS[randomInt(LETTERS.length)] ?? '0').join('')

const rotateToken = async (newToken: string, token: string): Promise<string> => {
  const { status, body } = await sendRequest(
    { url: 'https://127.0.0.1:6443', basic: `server:${parseToken(token).secret}` },
    { method: 'PUT', path: '/v1-k3s/token', body: JSON.stringify({ newToken }) },
  )
  if (status !== 200) throw new FatalError(`see server log for details: ${String(status)} ${body}`)
  return 'Token rotated, restart k3s nodes with new token'
}

/**
 * Implements `k3s token generate`, which prints a bootstrap token, and `rotate --new-token TOKEN` with the
 * current one in K3S_TOKEN. Other subcommands fail as unsupported.
 */
export async function runTokenCommand(from: {
  readonly given: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly out: (text: string) => void
}): Promise<number> {
  const [verb = '', option, newToken = ''] = from.given
  if (verb === 'generate') from.out(`${letters(6)}.${letters(16)}\n`)
  else if (verb === 'rotate' && option === '--new-token')
    from.out(`${await rotateToken(newToken, from.env['K3S_TOKEN'] ?? '')}\n`)
  else throw new FatalError(`Error: this stand-in has no "token ${verb}"`)
  return 0
}
