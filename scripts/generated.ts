// Writes a generated file. With --check, compares it with the committed file instead and exits with 1 if they
// differ.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

const root = fileURLToPath(new URL('..', import.meta.url))

/**
 * Writes `text` to a repository path, or checks that the file is up to date. `script` names the generator in
 * the error message.
 */
export const writeGenerated = (path: string, text: string, script: string): void => {
  const file = `${root}${path}`
  const isSame = existsSync(file) && readFileSync(file, 'utf8') === text
  if (!process.argv.includes('--check')) {
    mkdirSync(dirname(file), { recursive: true })
    if (!isSame) writeFileSync(file, text)
    return
  }
  if (isSame) return
  console.error(`${relative(process.cwd(), file)} is not what the code says: run node ${script}`)
  process.exitCode = 1
}
