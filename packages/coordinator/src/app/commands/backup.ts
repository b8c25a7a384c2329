import { dirname, resolve } from 'node:path'
import { openDatabase } from '../startup/open-database.ts'
import { isDiskFault } from '../../store/is-disk-fault.ts'
import type { DatabaseCommandContext } from './init.ts'
import { refuseCommand } from './arguments.ts'

/** `backup FILE`: writes a verified database backup and returns the text to print. */
export const runBackupCommand = async (
  file: string,
  target: DatabaseCommandContext,
  open = openDatabase,
): Promise<string> => {
  await using opened = await open(target.dataDir, target)
  try {
    await opened.backup(file)
  } catch (error) {
    const isDenied = (error as NodeJS.ErrnoException).code === 'EACCES'
    if (!isDenied && !isDiskFault(error)) throw error
    const folder = dirname(resolve(file))
    refuseCommand(
      isDenied
        ? `this user can't write ${file}. Run it as root, or choose another folder.`
        : `can't write ${file}: its disk is full or read-only.\nChoose a file on another disk, or free some space: df -h ${folder}`,
    )
  }
  return `wrote ${file}`
}
