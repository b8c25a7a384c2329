import * as z from 'zod'
import { OsUpdateResultSchema, OsUpdateScopeSchema } from '../../facts/os-updates.ts'
import { RequestIdSchema, TimeSchema } from '../../base/ids.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { EXAMPLE_REQUEST } from '../examples.ts'

/** Installs a host's OS updates. */
export const packagesUpgradeStep = defineStep({
  kind: 'packages.upgrade',
  summary:
    "Installs OS updates with apt or dnf, from the host's own sources. It keeps changed configuration files and held packages, and doesn't reboot.",
  params: () =>
    z.strictObject({
      request: RequestIdSchema,
      install: OsUpdateScopeSchema,
      closesAt: TimeSchema.optional().describe(
        "when the window closes; a locked package manager isn't waited for after that",
      ),
    }),
  result: () => OsUpdateResultSchema,
  // An update may restart the network or a storage daemon, so servers take it one at a time.
  class: () => 'disrupt',
  describe: ({ install }) =>
    createMessage(install === 'all' ? 'step.packages.upgrade.all' : 'step.packages.upgrade.security'),
  touches: () => [{ what: 'unit', name: 'drover-packages.service', how: 'made' }],
  effect: (_view, host, { request }) => ({ hosts: { [host]: { osUpdates: { request } } } }),
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.packages.upgrade.irreversible') },
  example: { request: EXAMPLE_REQUEST, install: 'security' },
})
