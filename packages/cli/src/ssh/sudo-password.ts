import { closeSync, openSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { Writable } from 'node:stream'
import { sanitizeLine } from '../sanitize-text.ts'
import type { SudoPasswordSource } from './remote-shell.ts'

/** True if ssh can prompt. It uses the controlling terminal, even if the standard streams are redirected. */
export const hasControllingTerminal = (): boolean => {
  try {
    closeSync(openSync('/dev/tty', 'r'))
    return true
  } catch {
    return false
  }
}

/** Reads a line from the terminal without showing it. Returns null without a terminal, or after Ctrl-D. */
export const askHidden = (prompt: string): Promise<string | null> =>
  new Promise((resolve) => {
    if (!process.stdin.isTTY) return resolve(null)
    const output = new Writable({ write: (_chunk, _encoding, done) => done() })
    const lines = createInterface({ input: process.stdin, output, terminal: true, historySize: 0 })
    process.stderr.write(prompt)
    lines.once('line', (line) => {
      resolve(line)
      lines.close()
    })
    lines.once('close', () => {
      process.stderr.write('\n')
      resolve(null)
    })
    lines.once('SIGINT', () => {
      lines.close()
      process.emit('SIGINT')
    })
  })

/** Asks for a user's password once, and again only for a host that rejects it. */
export const createSudoPasswordSource = (ask: typeof askHidden): SudoPasswordSource => {
  const byUser = new Map<string, string>()
  return async ({ label, user }, failures) => {
    const known = byUser.get(user)
    if (known !== undefined && failures === 0) return known
    const prompt = `${failures === 0 ? '' : 'sudo rejected that password. '}[sudo] password for ${label}: `
    const password = await ask(sanitizeLine(prompt))
    if (password !== null) byUser.set(user, password)
    return password
  }
}
