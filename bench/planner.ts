import { gzipSync } from 'node:zlib'
import { canonicalJson, type Json, NO_FIREWALL, type PlannerInput } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { buildPlan } from '../packages/coordinator/src/core/reconciler/build-plan.ts'
import { planRound } from '../packages/coordinator/src/core/planner/plan-round.ts'
import { buildHost } from '../test/kit/builders/host.ts'
import { convergedPlannerInput, withFacts } from '../test/kit/builders/member.ts'
import { buildPlannerInput } from '../test/kit/builders/planner-input.ts'
import { buildSpec } from '../test/kit/builders/spec.ts'
import { desiredFirewall } from '../packages/coordinator/src/core/planner/firewall/ruleset.ts'
import type { BenchRow } from './row.ts'

const HOSTS = 1_000

const FIREWALL = {
  admins: ['198.51.100.0/24'],
  expose: [{ ports: [80, 443], to: 'anyone' as const, on: 'agents' as const }],
}

const bareHosts = (firewall?: typeof FIREWALL): PlannerInput => {
  const network = { node: '10.0.0.0/16', pods: '10.64.0.0/10', services: '10.128.0.0/16' }
  const spec = buildSpec({ network, ...(firewall === undefined ? {} : { firewall }) })
  const hosts = Array.from({ length: HOSTS }, (_, index) =>
    buildHost({
      name: index === 0 ? 'one' : `host-${index}`,
      ip: `10.0.${index >> 8}.${index & 255}`,
      labels: index === 0 ? {} : { role: 'worker' },
    }),
  )
  return buildPlannerInput({ hosts, spec }).input
}

/**
 * Returns an input in which every host is up to date except for its firewall. The firewall is either missing
 * or, with `isCommitted`, active with an outdated member list.
 */
const withOutdatedFirewall = (input: PlannerInput, isCommitted: boolean): PlannerInput =>
  withFacts(
    convergedPlannerInput(input),
    Object.fromEntries(
      Object.keys(input.resolved.roles).map((id) => {
        const desired = desiredFirewall(input, id as never)
        return [
          id,
          {
            firewall: {
              ...NO_FIREWALL,
              active:
                isCommitted && desired !== null ? { rules: desired.rules, members: '0'.repeat(64) } : null,
            },
          },
        ]
      }),
    ),
  )

/** The best and median times in milliseconds, excluding two warm-up calls. */
type Times = { readonly best: number; readonly median: number }

const time = (rounds: number, work: () => unknown): Times => {
  const times = Array.from({ length: rounds + 2 }, () => {
    const start = performance.now()
    work()
    return performance.now() - start
  })
  const sorted = times.slice(2).toSorted((a, b) => a - b)
  return { best: sorted[0] ?? 0, median: sorted[Math.floor(rounds / 2)] ?? 0 }
}

const row = (name: string, { best, median }: Times): BenchRow => ({
  name,
  value: `${best.toFixed(1)} ms (median ${median.toFixed(1)})`,
})
const BUDGET = { limit: '<= 50 ms' } as const

const timeOf = (input: PlannerInput): Times => time(21, () => planRound({ ...input }))

/** A spec that names as many agents as the size limit allows. */
const LARGEST_SPEC = `cluster: home
k3s: { version: v1.36.2+k3s1 }
servers: { names: [one] }
agents: { names: [${Array.from({ length: 3_900 }, (_, index) => `host-${String(index)}`).join(', ')}] }
`

const firewallRows = (): readonly BenchRow[] => {
  const bare = bareHosts(FIREWALL)
  const start = performance.now()
  planRound(bare)
  const first = performance.now() - start
  const predicted = buildPlan(bare)
  const text = Buffer.from(canonicalJson(predicted as unknown as Json))
  return [
    {
      name: `planRound, ${HOSTS} bare hosts with a firewall, the very first`,
      value: `${first.toFixed(1)} ms`,
    },
    {
      ...row(
        `planRound, ${HOSTS} bare hosts with a firewall`,
        time(21, () => planRound({ ...bare })),
      ),
      ...BUDGET,
    },
    {
      ...row(`planRound, ${HOSTS} hosts with new firewall rules`, timeOf(withOutdatedFirewall(bare, false))),
      ...BUDGET,
    },
    {
      ...row(
        `planRound, ${HOSTS} hosts with changed firewall members`,
        timeOf(withOutdatedFirewall(bare, true)),
      ),
      ...BUDGET,
    },
    {
      name: `complete plan, ${HOSTS} bare hosts with a firewall, as stored`,
      value: `${(gzipSync(text).length / 1e6).toFixed(2)} MB (${(text.length / 1e6).toFixed(2)} MB unpacked)`,
      limit: '<= 3 MB',
    },
  ]
}

/**
 * Measures `planRound` for 1,000 hosts when they are new, up to date, and affected by a spec change, and
 * `buildPlan` for 1,000 hosts. Each call gets a new input object, as it does in the reconciler.
 */
export const measurePlanner = async (): Promise<readonly BenchRow[]> => {
  const bare = bareHosts()
  const resting = convergedPlannerInput(bare)
  const changed = { ...resting, spec: { ...resting.spec, options: { debug: true } } }
  return [
    {
      ...row(
        `planRound, ${HOSTS} bare hosts`,
        time(21, () => planRound({ ...bare })),
      ),
      ...BUDGET,
    },
    {
      ...row(
        `planRound, ${HOSTS} hosts at rest`,
        time(21, () => planRound({ ...resting })),
      ),
      ...BUDGET,
    },
    {
      ...row(
        `planRound, ${HOSTS} hosts to be changed`,
        time(21, () => planRound({ ...changed })),
      ),
      ...BUDGET,
    },
    ...firewallRows(),
    {
      ...row(
        'checking a spec at the size limit',
        time(11, () => parseSpec(LARGEST_SPEC)),
      ),
      limit: '<= 100 ms',
    },
    row(
      `complete plan, ${HOSTS} bare hosts`,
      time(5, () => buildPlan(bare)),
    ),
    row(
      `complete plan, ${HOSTS} hosts to be restarted`,
      time(5, () => buildPlan(changed)),
    ),
  ]
}
