import * as z from 'zod'
import { DROVER_LAYOUT } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'
import { binaryInstallStep, releaseParamsSchema } from './binary-install.ts'

export const binaryPrepareStep = defineStep({
  kind: 'binary.prepare',
  summary:
    "Downloads a k3s release for a later binary.install, and pulls the images of its packaged components. It replaces an earlier preparation, and doesn't touch the installed k3s.",
  params: () =>
    releaseParamsSchema().extend({
      unpack: z.boolean().describe('also run the binary once, so that it unpacks itself'),
      pull: z.array(z.string().regex(/^[^\s-]\S{0,511}$/)).max(32),
    }),
  class: () => 'prepare',
  background: true,
  anyHost: true,
  queue: () => 'downloads',
  describe: ({ version }) => createMessage('step.binary.prepare', { version }),
  touches: () =>
    [DROVER_LAYOUT.preparedRelease, DROVER_LAYOUT.preparedMarkers].map((name) => ({
      what: 'file',
      name,
      how: 'made',
    })),
  timeout: 3_600_000,
  undo: { irreversible: createMessage('step.binary.prepare.irreversible') },
  example: { ...binaryInstallStep.example, unpack: true, pull: ['docker.io/rancher/mirrored-pause:3.6'] },
})
