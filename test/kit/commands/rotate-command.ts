import { type Request, RequestIdSchema, type Rotation, ROTATIONS } from '@drover/protocol'
import { findRotation } from '../../../packages/coordinator/src/core/planner/findings/rotation.ts'
import { buildRequest } from '../builders/request.ts'
import { inputOf, report } from '../loop-world/observe.ts'
import { clusterNamed, nextId } from '../loop-world/world.ts'
import type { Command } from './command.ts'
import { draftFor } from './spec-command.ts'

/**
 * Requests a rotation of certificates, tokens or keys, and prints the plan. With a trailing `window`, it only
 * runs in the maintenance window, like an automatic rotation.
 */
export const rotateCommand: Command = {
  name: 'rotate',
  example: 'rotate certificates home',
  run: (world, { words: [word = '', name, when] }) => {
    const cluster = clusterNamed(world, name)
    const { settled, spec } = cluster
    if (settled === null) throw new Error(`nothing is settled of ${cluster.name}`)
    const what = ROTATIONS.find((one) => one === word) as Rotation
    const revision = (settled.rotated?.[what] ?? 0) + 1
    report(world)
    const findings = findRotation(inputOf(world, cluster, settled), what)
    const id = RequestIdSchema.parse(nextId(world, 'req'))
    const params = { what, revision, ...(when === 'window' ? { inWindow: true as const } : {}) }
    const request: Request = { ...buildRequest('rotate', params), id, askedAt: world.now }
    const others = cluster.requests.filter(({ kind, state }) => kind !== 'rotate' || state !== 'open')
    cluster.requests = [...others, request]
    cluster.settled = { ...settled, rotated: { ...settled.rotated, [what]: revision } }
    const shown = draftFor(world, cluster, { spec, findings })
    cluster.settled = settled
    return shown
  },
}
