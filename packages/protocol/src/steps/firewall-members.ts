import * as z from 'zod'
import { NO_FIREWALL } from '../facts/firewall.ts'
import { FIREWALL } from '../firewall/paths.ts'
import { EXAMPLE_RULESET } from '../firewall/example.ts'
import { MEMBER_PARAMS, refOf } from '../firewall/members-ref.ts'
import { DigestsSchema, rulesDigest } from '../firewall/ruleset.ts'
import { Sha256Schema } from '../ids.ts'
import { say } from '../say/render.ts'
import { defineStep } from '../step.ts'

/** Adds and removes individual member addresses in the firewall, without changing the rules. */
export const firewallMembers = defineStep({
  kind: 'firewall.members',
  summary:
    'Adds and removes single member addresses in the active rules, closes the connections of members that have left, and saves the result.',
  params: () =>
    z.strictObject({ rules: Sha256Schema.describe('digest of the active rules'), ...MEMBER_PARAMS }),
  result: () => DigestsSchema,
  class: () => 'prepare',
  consent: 'allow',
  describe: (params) =>
    say('step.firewall.members', { nodes: params.members.nodes, servers: params.members.servers }),
  touches: () => [
    { what: 'rule', name: `table ${FIREWALL.table}`, how: 'changed' },
    { what: 'file', name: FIREWALL.active, how: 'changed' },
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
  secrets: () => [],
  timeout: 180_000,
  undo: 'undoes',
  example: {
    rules: rulesDigest(EXAMPLE_RULESET),
    members: refOf(EXAMPLE_RULESET),
    list: { nodes: EXAMPLE_RULESET.nodes, servers: EXAMPLE_RULESET.servers },
  },
})
