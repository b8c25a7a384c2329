import { type PlannerInput, type Message, createMessage, type Wait } from '@drover/protocol'
import { portsToProbe } from './ports-to-probe.ts'
import type { DesiredFirewall } from './ruleset.ts'
import { proberNames } from './probers.ts'
import type { Member } from '../cluster-state/members.ts'

/** How long to wait for a host's rollback report after its firewall trial expires, before asking the operator. */
const GRACE_MS = 30_000

/**
 * Waits until another machine has connected to the host through its new firewall rules. If none does, the
 * host rolls them back automatically.
 */
export const waitFirewallProbe = (input: PlannerInput, member: Member, wanted: DesiredFirewall): Wait => ({
  kind: 'firewall-probe',
  key: `witness@${member.id}`,
  reason: createMessage('wait.witness', {
    witnesses: proberNames(input, member),
    ports: portsToProbe(input, member, wanted).join(', ') || wanted.keep.join(', '),
  }),
  on: [member.id],
  endsWhen: createMessage('wait.witness.ends', { seconds: input.spec.firewall?.window ?? 0 }),
  limit: (input.spec.firewall?.window ?? 0) * 1000 + GRACE_MS,
  assume: { hosts: { [member.id]: { witnessed: wanted.rules } } },
})

/**
 * The wait used when a firewall probe was blocked on a required port. It times out at once, so that the
 * operator must decide how to continue.
 */
export const failedProbeWait = (member: Member, doubt: Message): Wait => ({
  kind: 'firewall-probe-failed',
  key: `doubt@${member.id}`,
  reason: doubt,
  on: [member.id],
  endsWhen: createMessage('wait.doubt.ends'),
  limit: 0,
  assume: {},
})
