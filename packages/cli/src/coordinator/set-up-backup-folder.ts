import { Option } from 'commander'
import { targetKindOf, TargetUrlSchema } from '@drover/protocol/backups'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import type { UpOptions } from '../up/options.ts'
import type { Session } from '../up/session.ts'
import { addTarget } from './allow-folder.ts'

const parseFolder = (text: string): string => {
  if (targetKindOf(text) === 'folder' && TargetUrlSchema.safeParse(text).success)
    return text.replace(/\/$/, '')
  throw new CliError(2, `--backup-folder ${JSON.stringify(text.slice(0, 100))} isn't an absolute path`, {
    remedy: 'Use a path such as /mnt/nas/drover, without quotes, backslashes or percent signs in it.',
  })
}

export const backupFolderOption = (): Option =>
  new Option(
    '--backup-folder <path>',
    "also keep the backups in this folder on the coordinator's machine, such as a mounted NAS",
  ).argParser(parseFolder)

/** Makes the folder a backup target, unless it is one already. Returns lines for the report. */
export const setUpBackupFolder = async (
  session: Session,
  io: Io,
  { backupFolder: url, coordinator: host }: UpOptions,
): Promise<readonly string[]> => {
  if (url === undefined) return []
  const targets = await io.client().call('target.list')
  if (targets.some((target) => target.url === url)) return []
  const isTaken = targets.some(({ name }) => name === 'folder')
  const name = isTaken ? `folder-${String(targets.length + 1)}` : 'folder'
  const { notes } = await addTarget(io, { body: { name, url }, host }, (work) => work(session))
  return [`Backups also go to ${url}, as the target ${name}.`, ...notes]
}
