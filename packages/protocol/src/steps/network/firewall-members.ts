import * as z from 'zod'
import { NO_FIREWALL } from '../../facts/firewall.ts'
import { FIREWALL_LAYOUT } from '../../firewall/layout.ts'
import { EXAMPLE_RULESET, rulesDigest, RulesetDigestsSchema } from '../../firewall/ruleset.ts'
import { FIREWALL_MEMBER_PARAMS, toMemberListDigest } from '../../firewall/members-ref.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Adds and removes individual member addresses in the firewall, without changing the rules. */
export const firewallMembersStep = defineStep({
  kind: 'firewall.members',
  summary:
    'Adds and removes single member addresses in the active rules, closes the connections of members that have left, and saves the result.',
  params: () =>
    z.strictObject({ rules: Sha256Schema.describe('digest of the active rules'), ...FIREWALL_MEMBER_PARAMS }),
  result: () => RulesetDigestsSchema,
  class: () => 'prepare',
  describe: (params) =>
    createMessage('step.firewall.members', { nodes: params.members.nodes, servers: params.members.servers }),
  touches: () => [
    { what: 'rule', name: `table ${FIREWALL_LAYOUT.table}`, how: 'changed' },
    { what: 'file', name: FIREWALL_LAYOUT.active, how: 'changed' },
  ],
  effect: (view, host, params) => ({
    hosts: {
      [host]: {
        firewall: {
          ...(view.hosts[host]?.own.firewall ?? NO_FIREWALL),
          active: { rules: params.rules, members: params.members.digest },
        },
      },
    },
  }),
  undo: 'undoes',
  example: () => ({
    rules: rulesDigest(EXAMPLE_RULESET),
    members: toMemberListDigest(EXAMPLE_RULESET),
    list: { nodes: EXAMPLE_RULESET.nodes, servers: EXAMPLE_RULESET.servers },
  }),
})
