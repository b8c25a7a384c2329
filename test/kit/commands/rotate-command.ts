import {
  type Request,
  RequestIdSchema,
  type RotatableCredential,
  ROTATABLE_CREDENTIALS,
} from '@drover/protocol'
import { checkRotation } from '../../../packages/coordinator/src/core/planner/rotation/check-rotation.ts'
import { buildRequest } from '../builders/request.ts'
import { plannerInputOf, reportHostFacts } from '../planner-harness/observe.ts'
import { clusterNamed, nextId } from '../planner-harness/harness.ts'
import type { ScenarioCommand } from './command.ts'
import { draftPlan } from './spec-command.ts'

/**
 * Requests a rotation of certificates, tokens or keys, and prints the plan. With a trailing `window`, it only
 * runs in the maintenance window, like an automatic rotation.
 */
export const rotateCommand: ScenarioCommand = {
  name: 'rotate',
  example: 'rotate certificates home',
  run: (harness, { words: [word = '', name, when] }) => {
    const cluster = clusterNamed(harness, name)
    const { resolved, spec } = cluster
    if (resolved === null) throw new Error(`${cluster.name} has no approved plan`)
    const what = ROTATABLE_CREDENTIALS.find((one) => one === word) as RotatableCredential
    const revision = (resolved.rotated?.[what] ?? 0) + 1
    reportHostFacts(harness)
    const findings = checkRotation(plannerInputOf(harness, cluster, resolved), what)
    const id = RequestIdSchema.parse(nextId(harness, 'req'))
    const params = { what, revision, ...(when === 'window' ? { inWindow: true as const } : {}) }
    const request: Request = { ...buildRequest('rotate', params), id, askedAt: harness.now }
    const others = cluster.requests.filter(({ kind, state }) => kind !== 'rotate' || state !== 'open')
    cluster.requests = [...others, request]
    cluster.resolved = { ...resolved, rotated: { ...resolved.rotated, [what]: revision } }
    const output = draftPlan(harness, cluster, { spec, findings })
    cluster.resolved = resolved
    return output
  },
}
