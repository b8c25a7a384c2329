import { type Plan, STEPS } from '@drover/protocol'
import type { NamespaceResult } from '@drover/protocol/volumes'
import type { Context } from '../../fleet/context.ts'
import { readOrdersOfRuns } from '../../store/orders.ts'

/** Returns what a plan's run has read back after restoring a namespace. */
export const readNamespaceResult = async (
  { db }: Pick<Context, 'db'>,
  { phases }: Plan,
  run: string,
): Promise<NamespaceResult | undefined> => {
  const last = phases
    .flatMap(({ lines }) => lines)
    .findLast(({ action }) => action.kind === 'namespace.restore')
  if (last === undefined) return undefined
  const orders = (await readOrdersOfRuns(db, [run])).get(run) ?? []
  const state = orders.findLast(({ actionKey }) => actionKey === last.action.key)?.state
  return state?.kind === 'done' ? STEPS['namespace.restore'].result.parse(state.result).restored : undefined
}
