import { DROVER_LAYOUT } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import type { JournaledAttempt, JournalStore } from './journal-store.ts'
import { parseJournalName } from './journal.ts'

const UNDO_DIR = absolutePath(`${DROVER_LAYOUT.state}/undo`)

/**
 * True if a step's rollback copies can be deleted. They are kept if its undo failed, because the operator may
 * need them.
 */
const isSafeToRemove = (entry: JournaledAttempt | null): boolean =>
  entry?.state.at === 'ended' &&
  !(entry.state.end.type === 'FAILED' && entry.state.end.undone === 'undo-failed')

/**
 * Removes the rollback copies (including token files) of finished attempts whose child process was killed
 * before it could clean up.
 */
export const sweepRollbackCopies = async (
  host: Pick<HostWriter, 'files'>,
  store: Pick<JournalStore, 'find'>,
): Promise<void> => {
  for (const name of (await host.files.list(UNDO_DIR)) ?? []) {
    const id = parseJournalName(`${name}.jnl`)
    if (id !== null && isSafeToRemove(store.find(id))) await host.files.removeTree(joinPath(UNDO_DIR, name))
  }
}
