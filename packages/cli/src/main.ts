import { createInterface } from 'node:readline/promises'
import { CliError } from './cli-error.ts'
import { createClient } from './client/client.ts'
import { createIdleConnection } from './client/idle-connection.ts'
import { createSuccessorFinder } from './client/successor.ts'
import { dial } from '@drover/protocol/node'
import { rememberingClusters } from './direct/known-fleet.ts'
import { promptSecret } from './input/prompt-secret.ts'
import type { Io } from './io.ts'
import { type Profile, readPinnedProfile, writeProfile } from './client/profile.ts'
import { runCli } from './program.ts'
import { decodeInput } from './input/read-text.ts'

const MAX_STDIN_BYTES = 1_048_576

/** Returns the user's answer, or null after Ctrl-C or Ctrl-D. */
const promptOnTerminal = async (question: string): Promise<string | null> => {
  using lines = createInterface({ input: process.stdin, output: process.stderr })
  const interrupted = new Promise<null>((resolve) => {
    lines.on('SIGINT', () => resolve(null))
    lines.on('close', () => resolve(null))
  })
  return await Promise.race([lines.question(question), interrupted])
}

const readStandardInput = async (): Promise<Buffer> => {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of process.stdin as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > MAX_STDIN_BYTES) throw new CliError(2, 'standard input is larger than 1 MiB')
  }
  return Buffer.concat(chunks)
}

/** A read-only profile still works: each command then learns the URLs again. */
const saveUrls = (profile: Profile): void => {
  try {
    writeProfile(profile)
  } catch (error) {
    if (!(error instanceof CliError)) throw error
  }
}

const err: Io['err'] = (text) => void process.stderr.write(text)
const sleep: Io['sleep'] = (ms) => new Promise((resolve) => void setTimeout(resolve, ms))
const onReplaced = createSuccessorFinder({ err, sleep, save: saveUrls })
const idle = createIdleConnection()

const io: Io = {
  out: (text) => void process.stdout.write(text),
  err,
  isTerminal: process.stdout.isTTY && process.stdin.isTTY && process.env['TERM'] !== 'dumb',
  get columns() {
    return process.stdout.isTTY ? process.stdout.columns : 0
  },
  get rows() {
    return process.stdout.isTTY ? process.stdout.rows : 0
  },
  now: Date.now,
  profile: readPinnedProfile,
  client: () => {
    const profile = readPinnedProfile()
    const hooks = { err, sleep, idle, onPinChange: writeProfile, onUrlsChange: saveUrls, onReplaced }
    return rememberingClusters(createClient(profile, hooks), profile)
  },
  ask: (question) => (process.stdin.isTTY ? promptOnTerminal(question) : Promise.resolve(null)),
  readInput: async () => decodeInput(await readStandardInput(), 'standard input'),
  readSecret: async (prompt) =>
    process.stdin.isTTY ? Buffer.from(await promptSecret(prompt)) : readStandardInput(),
  dial,
  sleep,
}

for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error: NodeJS.ErrnoException) => {
    process.exit(error.code === 'EPIPE' ? 141 : 1)
  })
}
runCli(process.argv.slice(2), io).then(
  (code) => {
    process.exitCode = code
  },
  (error: unknown) => {
    process.stderr.write(
      `drover: this is a bug in Drover: ${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`,
    )
    process.exitCode = 1
  },
)
