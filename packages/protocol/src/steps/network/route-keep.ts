import * as z from 'zod'
import { FALLBACK_ROUTE } from '../../k3s/paths.ts'
import { createMessage } from '../../messages/format-message.ts'
import { defineStep } from '../define-step.ts'

/**
 * Adds a persistent default route on a dedicated link if the host has none. Existing routes are never
 * changed.
 */
export const ensureDefaultRouteStep = defineStep({
  kind: 'route.keep',
  summary: `If there is no IPv4 default route, adds one on the link ${FALLBACK_ROUTE.link} and a route to the service addresses, in a unit that works without the Drover agent; if there is one, does nothing, unless \`always\` is set.`,
  params: () =>
    z.strictObject({
      services: z.cidrv4().describe('the service addresses of the cluster'),
      iface: z
        .string()
        .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,14}$/, 'must be the name of a network interface')
        .describe('the interface of the node address'),
      always: z
        .literal(true)
        .optional()
        .describe('keep the link and its default route beside a real one, which has priority'),
    }),
  result: () =>
    z.strictObject({
      route: z.enum(['real', 'ours']).describe('what the host has now; ours only if there is no other'),
    }),
  class: () => 'prepare',
  describe: ({ services, iface, always }) =>
    always === true
      ? createMessage('step.route.keep.always', { link: FALLBACK_ROUTE.link })
      : createMessage('step.route.keep', { services, iface }),
  touches: ({ services, iface, always }) => [
    { what: 'unit', name: FALLBACK_ROUTE.unitFile, how: 'made' },
    { what: 'link', name: `${FALLBACK_ROUTE.link} with ${FALLBACK_ROUTE.address}`, how: 'made' },
    {
      what: 'route',
      name: `default via ${FALLBACK_ROUTE.gateway} dev ${FALLBACK_ROUTE.link} metric ${FALLBACK_ROUTE.metric}`,
      how: 'made',
    },
    ...(always === true
      ? []
      : [
          {
            what: 'route',
            name: `${services} dev ${iface} metric ${FALLBACK_ROUTE.metric}`,
            how: 'made',
          } as const,
        ]),
  ],
  effect: (view, host, { always }) => {
    if (always !== true) return { hosts: { [host]: { route: 'ours' } } }
    return {
      hosts: {
        [host]: { route: view.hosts[host]?.own.route === 'real' ? 'real' : 'ours', fallbackLink: true },
      },
    }
  },
  undo: 'undoes',
  example: { services: '10.43.0.0/16', iface: 'eth0' },
})
