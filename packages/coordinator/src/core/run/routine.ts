// Routine work keeps a result, and not a history. A routine order that succeeds leaves no event and no row, because
// its result is the backup or the copy itself. One that fails is recorded like any other.
import type { StepKind } from '@drover/protocol'
import type { OrderState } from './order.ts'

const ROUTINE_KINDS: ReadonlySet<string> = new Set<StepKind>([
  'archive.read',
  'binary.prepare',
  'copies.read',
  'copies.store',
  'release.store',
  'snapshot.copy',
  'volume.backup',
  'volume.copy',
  'workload.start',
  'workload.stop',
])

type Order = { readonly kind: string; readonly run: string | null; readonly state: OrderState }

export const isRoutineOrder = ({ kind, run }: Order): boolean => run === null && ROUTINE_KINDS.has(kind)

export const isRoutineSuccess = (order: Order): boolean =>
  order.state.kind === 'done' && isRoutineOrder(order)
