// The database URL and the key-encryption key never come from arguments, which every user of the machine can see.
import { readFileSync, statSync } from 'node:fs'
import { decodeText } from '@drover/protocol/node'
import { readDatabaseUrl } from '../../../store/database-url.ts'
import { parsePostgresUrl } from '../../../store/postgres/parse-url.ts'
import { fileErrorText } from '../../../system/file-error-text.ts'
import { refuseCommand } from '../arguments.ts'
import type { Terminal } from '../prompt.ts'

export type SecretSources = Pick<Terminal, 'askSecret' | 'readInput'>

const MAX_BYTES = 65_536

const readFile = async (option: string, file: string, { readInput }: SecretSources): Promise<string> => {
  if (file === '-') return decodeText(await readInput(), 'standard input')
  if (/:\/\/|^[0-9a-f]{64}$/i.test(file))
    refuseCommand(
      `${option} takes a file, not the secret itself, which other users could see in the list of processes.`,
    )
  return decodeText(readBytes(option, file), file)
}

const readBytes = (option: string, file: string): Uint8Array => {
  try {
    if (statSync(file).size > MAX_BYTES) throw new Error('it is too large')
    return readFileSync(file)
  } catch (error) {
    return refuseCommand(
      `can't read ${file} (${fileErrorText(error)}). Check the path, or pass its contents on standard input: ${option} -`,
    )
  }
}

const linesOf = (text: string): readonly string[] =>
  text
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))

/** Accepts a bare URL, a line of an environment file, and another coordinator's database.json. */
const extractUrl = (text: string): string => {
  const inJson = /^\s*\{\s*"url"\s*:\s*"([^"\\]*)"\s*\}\s*$/.exec(text)?.[1]
  const line = linesOf(text).join('\n')
  return inJson ?? line.replace(/^(?:export\s+)?\w+\s*=\s*/, '').replace(/^(["'])(.*)\1$/, '$2')
}

export const readDatabaseUrlFile = async (file: string, sources: SecretSources): Promise<string> => {
  const url = extractUrl(await readFile('--database-url-file', file, sources))
  parsePostgresUrl(url)
  return url
}

/** Reads the URL from the file, the coordinator's settings or the terminal. */
export const askDatabaseUrl = async (
  file: string | undefined,
  sources: SecretSources & { readonly dataDir: Parameters<typeof readDatabaseUrl>[0] },
): Promise<string> =>
  file === undefined
    ? (readDatabaseUrl(sources.dataDir) ??
      (
        await sources.askSecret('Database URL (postgres://USER:PASSWORD@HOST:5432/DATABASE): ', /./)
      )?.trim() ??
      refuseCommand(
        'which database? Put postgres://USER:PASSWORD@HOST:5432/DATABASE into a file, and add --database-url-file FILE',
      ))
    : readDatabaseUrlFile(file, sources)

const KEK_SOURCE = "the active coordinator's /var/lib/drover-coordinator/keys/kek"

/** Returns the key in hex, from the file or the terminal. */
export const askKek = async (file: string | undefined, sources: SecretSources): Promise<string> => {
  const text =
    file === undefined
      ? ((await sources.askSecret(`Key-encryption key (the contents of ${KEK_SOURCE}): `, /./)) ??
        refuseCommand(
          `it needs the key-encryption key. Copy ${KEK_SOURCE} to this machine, and add --kek-file FILE`,
        ))
      : await readFile('--kek-file', file, sources)
  const key = linesOf(text).join('').toLowerCase()
  return /^[0-9a-f]{64}$/.test(key)
    ? key
    : refuseCommand(`that isn't a key-encryption key, which has 64 hexadecimal digits. Use ${KEK_SOURCE}.`)
}
