import { DROVER_LAYOUT } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import type { AttemptEntry, JournalStore } from './journal-store.ts'
import { parseJournalName } from './journal.ts'

const UNDO_DIR = absolutePath(`${DROVER_LAYOUT.state}/undo`)

/** The rollback copies of a failed undo are kept, because the operator may need them. */
const isSafeToRemove = (entry: AttemptEntry | null): boolean =>
  entry?.state.at === 'ended' &&
  !(entry.state.end.type === 'FAILED' && entry.state.end.undone === 'undo-failed')

/**
 * Removes the rollback copies (including token files) of finished attempts whose child process was killed
 * before it could clean up.
 */
export const sweepRollbackCopies = async (
  host: Pick<HostWriter, 'files'>,
  book: Pick<JournalStore, 'find'>,
): Promise<void> => {
  for (const name of (await host.files.list(UNDO_DIR)) ?? []) {
    const id = parseJournalName(`${name}.jnl`)
    if (id !== null && isSafeToRemove(book.find(id))) await host.files.removeTree(joinPath(UNDO_DIR, name))
  }
}
