import { type PlanInput, type Said, say, type Wait } from '@drover/protocol'
import { requiredPorts } from '../firewall/required-ports.ts'
import type { Desired } from '../firewall/ruleset.ts'
import { witnessNames } from '../firewall/witnesses.ts'
import type { Member } from '../servers/members.ts'

/** Added to the trial window before the operator is asked, so that the host's rollback report can arrive. */
const GRACE_MS = 30_000

/**
 * Waits until a prober has reached the host through its trial rules. Otherwise the host rolls them back
 * automatically.
 */
export const waitWitness = (input: PlanInput, member: Member, wanted: Desired): Wait => ({
  key: `witness@${member.id}`,
  reason: say('wait.witness', {
    witnesses: witnessNames(input, member),
    ports: requiredPorts(input, member, wanted).join(', ') || wanted.keep.join(', '),
  }),
  on: [member.id],
  endsWhen: say('wait.witness.ends', { seconds: input.spec.firewall?.window ?? 0 }),
  limit: (input.spec.firewall?.window ?? 0) * 1000 + GRACE_MS,
  assume: { hosts: { [member.id]: { witnessed: wanted.rules } } },
})

/** A prober was blocked on a required port, so nothing continues until the operator decides. */
export const waitDoubt = (member: Member, doubt: Said): Wait => ({
  key: `doubt@${member.id}`,
  reason: doubt,
  on: [member.id],
  endsWhen: say('wait.doubt.ends'),
  limit: 0,
  assume: {},
})
