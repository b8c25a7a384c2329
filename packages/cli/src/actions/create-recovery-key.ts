import { type FileHandle, open, rm } from 'node:fs/promises'
import { formatNewRecoveryKey } from '@drover/protocol/backups'
import { CliError, fileErrorText } from '../cli-error.ts'
import type { Client } from '../client/client.ts'
import type { Io } from '../io.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { printResult } from '../output.ts'

export const RECOVERY_KEY_FILE_OPTION = [
  '--recovery-key-file <file>',
  'write the new recovery key to this new file instead of showing it',
] as const

const openNew = (file: string): Promise<FileHandle> =>
  open(file, 'wx', 0o600).catch((error: NodeJS.ErrnoException) => {
    throw new CliError(2, `no recovery key was created: can't write ${file}: ${fileErrorText(error)}`, {
      remedy: 'Choose a new file: drover backup key create --recovery-key-file FILE',
    })
  })

/** Creates a recovery key and shows it, or writes it to a file that only the user can read. */
export const createRecoveryKey = async (io: Io, client: Client, file: string | undefined): Promise<void> => {
  const show = (text: string): void =>
    printResult(io, { text }, formatNewRecoveryKey({ text: sanitizeText(text) }))
  if (file === undefined) return show((await client.call('recovery-key.create')).text)
  const handle = await openNew(file)
  let text: string | null = null
  try {
    ;({ text } = await client.call('recovery-key.create'))
    await handle.writeFile(text)
    await handle.sync()
  } catch (error) {
    await rm(file, { force: true })
    if (text === null) throw error
    // The coordinator already uses the key, so print it rather than lose it.
    show(text)
    throw new CliError(1, `can't write ${file}: ${fileErrorText(error as NodeJS.ErrnoException)}`, {
      remedy: 'Save the key above yourself.',
    })
  } finally {
    await handle.close()
  }
  printResult(io, { file }, formatNewRecoveryKey({ file }))
}
