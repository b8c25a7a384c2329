import * as z from 'zod'
import { NO_FIREWALL } from '../../facts/firewall.ts'
import { FIREWALL_LAYOUT } from '../../firewall/layout.ts'
import {
  EXAMPLE_RULESET,
  FirewallRulesSchema,
  rulesDigest,
  RulesetDigestsSchema,
} from '../../firewall/ruleset.ts'
import { FIREWALL_MEMBER_PARAMS, toRulesetParams } from '../../firewall/members-ref.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Applies firewall rules on trial. The host rolls them back automatically unless they are committed in time. */
export const firewallStageStep = defineStep({
  kind: 'firewall.stage',
  summary:
    'Starts two rollback timers (one in systemd, one in the kernel), then puts the rules in force; unless they are committed in time, the host rolls back by itself.',
  params: () =>
    z.strictObject({
      ruleset: FirewallRulesSchema,
      ...FIREWALL_MEMBER_PARAMS,
      windowMs: z.int().min(2_000).max(600_000).describe('how long the rules last without a commit'),
      keep: z
        .array(z.strictObject({ proto: z.literal('tcp'), port: z.int().min(1).max(65_535) }))
        .min(1)
        .max(16)
        .describe('ports that must stay reachable; other machines test them'),
    }),
  result: () =>
    RulesetDigestsSchema.extend({
      deadlineMs: z.int().min(0).describe('uptime of the host in ms at which it rolls back'),
    }),
  class: () => 'prepare',
  describe: (params) =>
    createMessage('step.firewall.stage', {
      seconds: Math.round(params.windowMs / 1000),
      nics: params.ruleset.guarded.join(', '),
    }),
  touches: () => [
    { what: 'rule', name: `table ${FIREWALL_LAYOUT.table}`, how: 'changed' },
    { what: 'unit', name: FIREWALL_LAYOUT.revertTimer, how: 'made' },
    { what: 'file', name: FIREWALL_LAYOUT.revert, how: 'made' },
  ],
  effect: (view, host, params) => ({
    hosts: {
      [host]: {
        firewall: {
          ...(view.hosts[host]?.own.firewall ?? NO_FIREWALL),
          staged: { rules: rulesDigest(params.ruleset), members: params.members.digest },
        },
        witnessed: null,
      },
    },
  }),
  undo: 'undoes',
  example: () => ({
    ...toRulesetParams(EXAMPLE_RULESET),
    windowMs: 60_000,
    keep: [{ proto: 'tcp' as const, port: 22 }],
  }),
})
