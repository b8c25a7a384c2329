import * as z from 'zod'
import { PackageNamesSchema, SPEC_PACKAGES_FILE } from '../../k3s/packages.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

export const packagesAddStep = defineStep({
  kind: 'packages.add',
  summary: "Installs the spec's `packages` with apt, dnf or zypper, from the host's own sources.",
  params: () => z.strictObject({ names: PackageNamesSchema }),
  class: () => 'prepare',
  describe: ({ names }) => createMessage('step.packages.add', { names: names.join(', ') }),
  touches: () => [{ what: 'file', name: SPEC_PACKAGES_FILE, how: 'made' }],
  effect: (_view, host, { names }) => ({ hosts: { [host]: { packages: names } } }),
  timeout: 900_000,
  undo: { irreversible: createMessage('step.packages.install.irreversible') },
  example: { names: ['nfs-common'] },
})
