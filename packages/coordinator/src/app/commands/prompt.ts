import { createInterface } from 'node:readline/promises'
import { buffer } from 'node:stream/consumers'
import { refuseCommand } from './arguments.ts'

/** A command's input and output. The questions resolve with null if there is no user to answer. */
export type Terminal = {
  readonly out: (text: string) => void
  readonly ask: (question: string) => Promise<string | null>
  /** Reads lines without showing them, up to one that matches `last` or is empty. */
  readonly askSecret: (question: string, last: RegExp) => Promise<string | null>
  readonly readInput: () => Promise<Uint8Array>
}

const ask: Terminal['ask'] = async (question) => {
  if (!process.stdin.isTTY) return null
  using lines = createInterface({ input: process.stdin, output: process.stderr })
  const closed = new Promise<null>((resolve) => void lines.once('close', () => resolve(null)))
  return await Promise.race([lines.question(question), closed])
}

const askSecret: Terminal['askSecret'] = async (question, last) => {
  if (!process.stdin.isTTY) return null
  const lines = createInterface({ input: process.stdin, terminal: true })
  process.stderr.write(question)
  let text = ''
  for await (const line of lines) {
    text += `${line}\n`
    if (last.test(line) || text === '\n') break
  }
  lines.close()
  process.stderr.write('\n')
  return text === '' ? null : text
}

export const PROCESS_TERMINAL: Terminal = {
  out: (text) => void process.stdout.write(text),
  ask,
  askSecret,
  readInput: () => buffer(process.stdin),
}

export type Dialog = Pick<Terminal, 'out' | 'ask'>

export const isYes = (answer: string): boolean => /^y(es)?$/i.test(answer.trim())

/** Asks before a change. Throws if there is no terminal. */
export const confirm = async (terminal: Dialog, question: string): Promise<boolean> => {
  const answer =
    (await terminal.ask(`${question} [y/N] `)) ??
    refuseCommand('there is no terminal to confirm this on: add --yes. Nothing was changed.')
  if (!isYes(answer)) terminal.out('Nothing was changed.\n')
  return isYes(answer)
}
