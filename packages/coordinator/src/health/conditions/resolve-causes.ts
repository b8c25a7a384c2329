import type { Evaluation } from './explain-cluster.ts'
import { isFalse, isTrue, mapVerdicts, type Verdict } from './verdict.ts'

/**
 * Makes each effect name the root of its chain of causes. A verdict may have been marked as the effect of a
 * fault that was only later explained itself, such as a server that a full etcd took down.
 */
export const resolveCauses = ({ cluster, hosts }: Evaluation): Evaluation => {
  const all = [cluster, ...hosts.map(({ verdicts }) => verdicts)]
    .flatMap((verdicts) => Object.values(verdicts))
    .filter((verdict) => !isTrue(verdict))
  const parents = new Map(all.filter(isFalse).map(({ reason, causedBy }) => [reason, causedBy]))
  for (const { reason, causedBy } of all) if (causedBy === undefined) parents.delete(reason)
  const rootOf = (reason: string, seen: readonly string[]): string => {
    const parent = parents.get(reason)
    return parent === undefined || seen.includes(parent) ? reason : rootOf(parent, [...seen, parent])
  }
  const resolve = (verdict: Verdict): Verdict =>
    verdict.causedBy === undefined || !parents.has(verdict.causedBy)
      ? verdict
      : { ...verdict, causedBy: rootOf(verdict.causedBy, [verdict.causedBy]) }
  return parents.size === 0
    ? { cluster, hosts }
    : {
        cluster: mapVerdicts(cluster, resolve),
        hosts: hosts.map(({ member, verdicts }) => ({ member, verdicts: mapVerdicts(verdicts, resolve) })),
      }
}
