import { judgeCluster, sumUpHosts } from './cluster-verdicts.ts'
import { excuseOwnChange, excuseRecovery, excuseSideEffects } from './excuse.ts'
import { type Evaluation, explainAcrossHosts } from './explain-cluster.ts'
import { explainWithinHost } from './explain-host.ts'
import { type ConditionHistories, recordVerdicts } from './history.ts'
import { createHostJudge } from './host-verdicts.ts'
import type { ConditionInput, EvaluatedMember } from './input.ts'
import { type HostVerdicts, isFalse, isTrue, mapVerdicts, type Verdict } from './verdict.ts'

/**
 * Makes each effect name the root of its chain of causes. A verdict may have been marked as the effect of a
 * fault that was only later explained itself, such as a server that a full etcd took down.
 */
const resolveCauses = ({ cluster, hosts }: Evaluation): Evaluation => {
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

/** Kubernetes evicts the pods of a lost Node after five minutes, and they then have to start elsewhere. */
const RESCHEDULING_MS = 10 * 60_000

const hasPassed = (verdicts: HostVerdicts): boolean => Object.values(verdicts).every(isTrue)

/** The verdicts of a cluster and its members, and since when each has applied. */
export type EvaluationWithHistory = Evaluation & { readonly history: ConditionHistories }

/**
 * Computes all conditions of a cluster: judges each one, excuses what a run does on purpose, and marks
 * effects with their root cause. It is pure; pass it the history that the last evaluation returned.
 */
export const evaluateConditions = (
  input: ConditionInput,
  before: ConditionHistories,
): EvaluationWithHistory => {
  const { now } = input
  const judge = createHostJudge(input)
  const judged = input.members.map((member): EvaluatedMember => {
    const raw = judge(member)
    if (hasPassed(raw)) return { member, verdicts: raw }
    const excused = excuseSideEffects(excuseOwnChange(raw, member, input), before.hosts.get(member.id), input)
    return { member, verdicts: explainWithinHost(excused) }
  })
  const failing = judged.filter(({ verdicts }) => !hasPassed(verdicts))
  const isRecent = ({ member }: EvaluatedMember): boolean =>
    now - (before.hosts.get(member.id)?.['NodeReady']?.since ?? now) < RESCHEDULING_MS ||
    before.hosts.get(member.id)?.['NodeReady']?.status === 'True'
  const cluster = excuseSideEffects(judgeCluster(judged, input, before.cluster), before.cluster, input)
  const explained = resolveCauses(explainAcrossHosts({ cluster, hosts: failing }, input, isRecent))
  const final = new Map(
    explained.hosts.map(({ member, verdicts }) => [
      member,
      { member, verdicts: excuseRecovery(verdicts, before.hosts.get(member.id), now) },
    ]),
  )
  const hosts = judged.map((host) => final.get(host.member) ?? host)
  const summed = sumUpHosts(excuseRecovery(explained.cluster, before.cluster, now), hosts)
  return {
    cluster: summed,
    hosts,
    history: {
      cluster: recordVerdicts(before.cluster, summed, now),
      hosts: new Map(
        hosts.map(({ member: { id }, verdicts }) => [
          id,
          recordVerdicts(before.hosts.get(id), verdicts, now),
        ]),
      ),
    },
  }
}
