import type { Finding, Wait, WaitShown } from '@drover/protocol'
import type * as z from 'zod'
import type { FindingSchema } from '@drover/protocol'
import { nameOf } from '../world/name-of.ts'
import type { World } from '../world/world.ts'

/** Converts a wait to its API response, replacing host IDs with names. */
export const showWait = (world: World, wait: Wait, since: number | null): WaitShown => ({
  key: wait.key,
  reason: { ...wait.reason, args: { ...wait.reason.args } },
  on: wait.on.map((id) => nameOf(world, id)),
  endsWhen: { ...wait.endsWhen, args: { ...wait.endsWhen.args } },
  limitMs: wait.limit,
  atLimit: 'ask',
  since,
})

/** Converts a finding to its API response, replacing host IDs with names. */
export const showFinding = (world: World, finding: Finding): z.infer<typeof FindingSchema> => ({
  level: finding.level,
  said: { ...finding.said, args: { ...finding.said.args } },
  on: finding.on.map((id) => nameOf(world, id)),
})
