import type { K3sContext } from './check.ts'

/** Returns for how many ms a value has been the same, and whether it has ever changed, since k3s came up. */
export type ChangeWatch = (
  value: string,
  time: Pick<K3sContext, 'now' | 'upSince'>,
) => { readonly unchangedMs: number; readonly hasChanged: boolean }

/** Watches a value that should keep changing. It compares no timestamps, so the hosts' clocks don't matter. */
export const createChangeWatch = (): ChangeWatch => {
  let last: { readonly value: string; readonly since: number; readonly hasChanged: boolean } | null = null
  return (value, { now, upSince }) => {
    if (last === null || last.since < upSince) last = { value, since: now, hasChanged: false }
    else if (last.value !== value) last = { value, since: now, hasChanged: true }
    return { unchangedMs: now - last.since, hasChanged: last.hasChanged }
  }
}
