import { DROVER } from '@drover/protocol'
import type { HostWriter } from '../host/host.ts'
import { absolutePath, below } from '../host/path.ts'
import type { Entry, OrderBook } from './order-book.ts'
import { attemptOf } from './journal.ts'

const FOLDER = absolutePath(`${DROVER.state}/undo`)

/** The rollback copies of a failed undo are kept, because the operator may need them. */
const isOver = (entry: Entry | null): boolean =>
  entry?.state.at === 'ended' &&
  !(entry.state.end.type === 'FAILED' && entry.state.end.undone === 'undo-failed')

/**
 * Removes the rollback copies (including token files) of finished attempts whose child process was killed
 * before it could clean up.
 */
export const sweepUndo = async (
  host: Pick<HostWriter, 'files'>,
  book: Pick<OrderBook, 'find'>,
): Promise<void> => {
  for (const name of (await host.files.list(FOLDER)) ?? []) {
    const id = attemptOf(`${name}.jnl`)
    if (id !== null && isOver(book.find(id))) await host.files.removeTree(below(FOLDER, name))
  }
}
