import * as z from 'zod'
import { createMessage } from '../messages/format-message.ts'
import { defineStep } from './define-step.ts'

/** The placeholder boot ID that a plan predicts for a host while it is powered off. */
export const POWERED_OFF_BOOT = 'off'

/**
 * The step stays in progress during the reboot. The Drover agent resumes the step afterwards, and sees from
 * the new boot ID that the host has rebooted.
 */
export const hostRebootStep = defineStep({
  kind: 'host.reboot',
  summary:
    'Reboots the host through systemd, unless it has booted since the reboot was planned, or etcd needs its vote for quorum.',
  params: () =>
    z.strictObject({
      boot: z.string().min(1).max(100).describe("the boot to end: the kernel's boot ID and the boot count"),
      powerOff: z.literal(true).optional().describe('power the host off instead, whatever etcd needs'),
    }),
  class: () => 'disrupt',
  anyHost: true,
  describe: ({ powerOff }) => createMessage(powerOff === true ? 'step.host.power-off' : 'step.host.reboot'),
  queue: ({ powerOff }) => (powerOff === true ? 'urgent' : 'main'),
  touches: ({ powerOff }) => [
    { what: 'unit', name: powerOff === true ? 'poweroff.target' : 'reboot.target', how: 'changed' },
  ],
  effect: (_view, host, { boot, powerOff }) => ({
    hosts: { [host]: { boot: powerOff === true ? POWERED_OFF_BOOT : `after ${boot}`, healthy: false } },
  }),
  timeout: 600_000,
  undo: { irreversible: createMessage('step.host.reboot.irreversible') },
  example: { boot: '0f8b1c52-6a3e-4d7b-9c41-2e5f7a90b3d6 3' },
})
