import * as z from 'zod'
import { NO_FIREWALL } from '../../facts/firewall.ts'
import { FIREWALL_LAYOUT } from '../../firewall/layout.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Removes Drover's firewall completely, leaving every port as it was before. */
export const firewallRemoveStep = defineStep({
  kind: 'firewall.remove',
  summary:
    'Deletes the table, the unit and the files; everything else is as it was before Drover set up a firewall.',
  params: () => z.strictObject({}),
  result: () => z.strictObject({ removed: z.array(z.string()).max(16) }),
  class: () => 'prepare',
  describe: () => createMessage('step.firewall.remove'),
  touches: () => [
    { what: 'rule', name: `table ${FIREWALL_LAYOUT.table}`, how: 'removed' },
    { what: 'file', name: FIREWALL_LAYOUT.active, how: 'removed' },
    { what: 'file', name: FIREWALL_LAYOUT.unitFile, how: 'removed' },
    { what: 'unit', name: `${FIREWALL_LAYOUT.unit}.service`, how: 'removed' },
  ],
  effect: (view, host) => ({
    hosts: {
      [host]: {
        firewall: { ...(view.hosts[host]?.own.firewall ?? NO_FIREWALL), active: null, staged: null },
        witnessed: null,
      },
    },
  }),
  undo: 'undoes',
  example: {},
})
