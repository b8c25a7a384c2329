import * as z from 'zod'
import { NO_FIREWALL } from '../../facts/firewall.ts'
import { DISTRO_FIREWALLS, FIREWALL_LAYOUT } from '../../firewall/layout.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/** Disables ufw or firewalld on a host that has Drover's committed rules, or enables it again. */
export const firewallReplaceStep = defineStep({
  kind: 'firewall.replace',
  summary:
    "Turns ufw or firewalld off, also for the next boot, on a host that keeps Drover's rules; or turns on again what Drover has turned off. Its own rules stay as they are.",
  params: () => z.strictObject({ frontEnd: z.enum(DISTRO_FIREWALLS), turn: z.enum(['off', 'on']) }),
  class: () => 'prepare',
  describe: ({ frontEnd, turn }) =>
    createMessage(turn === 'on' ? 'step.firewall.replace.on' : 'step.firewall.replace.off', { frontEnd }),
  touches: ({ frontEnd, turn }) => [
    frontEnd === 'ufw'
      ? { what: 'file', name: '/etc/ufw/ufw.conf', how: 'changed' }
      : { what: 'unit', name: 'firewalld.service', how: 'changed' },
    { what: 'file', name: FIREWALL_LAYOUT.replaced, how: turn === 'off' ? 'made' : 'removed' },
  ],
  effect: (view, host, { frontEnd, turn }) => {
    const { frontEnd: _on, replaced: _off, ...before } = view.hosts[host]?.own.firewall ?? NO_FIREWALL
    const now = turn === 'off' ? { inCharge: null, replaced: frontEnd } : { inCharge: frontEnd, frontEnd }
    return { hosts: { [host]: { firewall: { ...before, ...now } } } }
  },
  undo: 'undoes',
  example: { frontEnd: 'ufw', turn: 'off' },
})
