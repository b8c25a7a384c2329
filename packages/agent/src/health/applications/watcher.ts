import type { ApplicationProblem } from '@drover/protocol/health'
import type { K3sContext } from '../check.ts'

/** Reads one kind of problem, and remembers what it needs between its calls. `isRequested`: a user is waiting. */
export type Watcher = (context: K3sContext, isRequested: boolean) => Promise<readonly ApplicationProblem[]>

/** Returns when each key was first seen, without a break, by both clocks. */
export const createFirstSightings = () => {
  let sightings = new Map<string, { readonly at: number; readonly since: number }>()
  return (keys: readonly string[], now: number) => {
    sightings = new Map(keys.map((key) => [key, sightings.get(key) ?? { at: now, since: Date.now() }]))
    return (key: string) => sightings.get(key) ?? { at: now, since: Date.now() }
  }
}
