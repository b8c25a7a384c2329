import * as z from 'zod'
import { NO_FIREWALL } from '../../facts/firewall.ts'
import { FIREWALL_LAYOUT } from '../../firewall/layout.ts'
import { RulesetDigestsSchema } from '../../firewall/ruleset.ts'
import { Sha256Schema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Makes the staged firewall rules permanent, and loads them before k3s at every boot. */
export const firewallCommitStep = defineStep({
  kind: 'firewall.commit',
  summary:
    'Keeps the rules on trial that have this digest: cancels both rollback timers and saves the rules, with a unit that loads them before the network and k3s start.',
  params: () => z.strictObject({ rules: Sha256Schema.describe('digest of the rules on trial') }),
  result: () => RulesetDigestsSchema,
  class: () => 'prepare',
  describe: (params) => createMessage('step.firewall.commit', { rules: params.rules.slice(0, 12) }),
  touches: () => [
    { what: 'rule', name: `table ${FIREWALL_LAYOUT.table}`, how: 'changed' },
    { what: 'file', name: FIREWALL_LAYOUT.active, how: 'changed' },
    { what: 'file', name: FIREWALL_LAYOUT.unitFile, how: 'made' },
    { what: 'unit', name: `${FIREWALL_LAYOUT.unit}.service`, how: 'made' },
    { what: 'unit', name: FIREWALL_LAYOUT.revertTimer, how: 'removed' },
  ],
  effect: (view, host, params) => {
    const firewall = view.hosts[host]?.own.firewall ?? NO_FIREWALL
    const active = firewall.staged?.rules === params.rules ? firewall.staged : firewall.active
    return { hosts: { [host]: { firewall: { ...firewall, active, staged: null } } } }
  },
  undo: 'undoes',
  example: { rules: 'a'.repeat(64) },
})
