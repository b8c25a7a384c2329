import { join } from 'node:path'
import { LEDGER_FILE, readLedger, type LedgerLine } from '../../kit/k3s-double/ledger.ts'
import type { Host } from '../host.ts'

/** Reads the events that the fake k3s has recorded on a host. Also works while the host is off. */
export const readFakeK3sEvents = (host: Host): LedgerLine[] => readLedger(join(host.root, LEDGER_FILE))

/** Counts how often the fake k3s was initialised, started and wiped on a host. */
export const countFakeK3sEvents = (
  host: Host,
): Readonly<Record<'initialised' | 'start' | 'wiped', number>> => {
  const count = (event: LedgerLine['event']): number =>
    readFakeK3sEvents(host).filter((line) => line.event === event).length
  return { initialised: count('initialised'), start: count('start'), wiped: count('wiped') }
}
