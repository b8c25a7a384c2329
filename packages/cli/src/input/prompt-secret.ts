import { CliError } from '../cli-error.ts'

const CTRL_C = '\u0003'
const CTRL_D = '\u0004'
const CTRL_U = '\u0015'
const BACKSPACES = ['\u007F', '\b']
/** A paste arrives in pieces, so the prompt ends only once nothing has followed a line break for this long. */
const PASTE_GAP_MS = 100

const edit = (typed: readonly string[], key: string): readonly string[] => {
  if (key === CTRL_U) return []
  return BACKSPACES.includes(key) ? typed.slice(0, -1) : [...typed, key === CTRL_D ? '\r' : key]
}

/**
 * Reads a value from the terminal without showing it. Unlike readline, it takes all lines of a pasted key,
 * which would otherwise reach the shell as commands.
 */
export const promptSecret = (prompt: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const { stdin, stderr } = process
    let typed: readonly string[] = []
    let timer: NodeJS.Timeout | undefined
    const close = (): void => {
      stdin.off('data', onData).setRawMode(false).pause()
      stderr.write('\n')
    }
    const finish = (): void => {
      close()
      // The stream has replaced the bytes that aren't UTF-8, and that would be another password.
      if (typed.includes('\uFFFD'))
        return reject(new CliError(2, "the terminal didn't send UTF-8 text: set it to UTF-8, or use a file"))
      resolve(typed.join('').replaceAll(/\r\n?/g, '\n'))
    }
    const onData = (keys: string): void => {
      clearTimeout(timer)
      if (keys.includes(CTRL_C)) {
        close()
        return reject(new CliError(1, 'interrupted; nothing was stored'))
      }
      for (const key of keys) typed = edit(typed, key)
      if (/[\r\n]/.test(typed.at(-1) ?? '')) timer = setTimeout(finish, PASTE_GAP_MS)
    }
    stdin.setRawMode(true).setEncoding('utf8').on('data', onData).resume()
    stderr.write(prompt)
  })
