import type { Finding, Wait, WaitResponse } from '@drover/protocol'
import type * as z from 'zod'
import type { FindingResponseSchema } from '@drover/protocol'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Converts a condition that a run is waiting for to its API response, replacing host IDs with names. */
export const waitView = (
  state: FleetState,
  wait: Omit<Wait, 'kind'>,
  since: number | null,
): WaitResponse => ({
  key: wait.key,
  reason: { ...wait.reason, args: { ...wait.reason.args } },
  on: wait.on.map((id) => hostNameOf(state, id)),
  endsWhen: { ...wait.endsWhen, args: { ...wait.endsWhen.args } },
  limitMs: wait.limit,
  atLimit: 'ask',
  since,
})

/** Converts a finding to its API response, replacing host IDs with names. */
export const findingView = (state: FleetState, finding: Finding): z.infer<typeof FindingResponseSchema> => ({
  level: finding.level,
  said: { ...finding.said, args: { ...finding.said.args } },
  on: finding.on.map((id) => hostNameOf(state, id)),
})
