import { createInterface } from 'node:readline/promises'

/** Prompts the user on the terminal. Returns null if there is no terminal or the input is closed. */
export const promptUser = async (question: string): Promise<string | null> => {
  if (!process.stdin.isTTY) return null
  const lines = createInterface({ input: process.stdin, output: process.stderr })
  const closed = new Promise<null>((resolve) => void lines.once('close', () => resolve(null)))
  try {
    return await Promise.race([lines.question(question), closed])
  } finally {
    lines.close()
  }
}
