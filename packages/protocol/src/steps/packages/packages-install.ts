import * as z from 'zod'
import { ADDON_OS_PACKAGES, AddonWithPackagesSchema, packagesMarkerPath } from '../../k3s/packages.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Installs the OS packages that an add-on needs. */
export const packagesInstallStep = defineStep({
  kind: 'packages.install',
  summary:
    "Installs the packages that an add-on needs with apt, dnf or zypper, from the host's own sources; enables their service and loads their kernel modules.",
  params: () =>
    z.strictObject({
      addon: AddonWithPackagesSchema.describe('whose packages; the Drover agent has the list'),
      clonedInitiator: z
        .string()
        .max(223)
        .optional()
        .describe(
          'an iSCSI initiator name that another host has too; the host replaces it unless it is in use',
        ),
    }),
  result: () => z.strictObject({ programs: z.array(z.string()).describe('what the host has now') }),
  class: () => 'prepare',
  // `clonedInitiator` needn't match the approved plan, because the inventory may reveal a duplicate iSCSI
  // initiator name only after the approval.
  approvalIdentity: ({ addon }, host) => [host, { addon }],
  describe: ({ addon }) =>
    createMessage('step.packages.install', {
      programs: ADDON_OS_PACKAGES[addon].programs.join(' and '),
      unit: ADDON_OS_PACKAGES[addon].unit,
    }),
  touches: ({ addon }) => [
    { what: 'unit', name: `${ADDON_OS_PACKAGES[addon].unit}.service`, how: 'changed' },
    { what: 'file', name: packagesMarkerPath(addon), how: 'made' },
  ],
  effect: (view, host, { addon }) => ({
    hosts: {
      [host]: {
        installable: (view.hosts[host]?.own.installable ?? []).filter((one: string) => one !== addon),
      },
    },
  }),
  timeout: 900_000,
  undo: { irreversible: createMessage('step.packages.install.irreversible') },
  example: { addon: 'longhorn' },
})
