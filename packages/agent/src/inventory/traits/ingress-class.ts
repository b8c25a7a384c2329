import { k3sAddonName } from '@drover/protocol'
import * as z from 'zod'
import { parseJsonAs } from '../../core/parse/json.ts'
import type { CollectorContext } from '../collector.ts'

const PATH = '/apis/networking.k8s.io/v1/ingressclasses/traefik'
const OWN_RELEASES = new Set(['traefik', k3sAddonName('traefik')])

const IngressClassSchema = z.object({
  metadata: z.object({ annotations: z.record(z.string(), z.string()).default({}) }),
})

/**
 * Finds an IngressClass that would make the Traefik add-on fail, because Helm doesn't take over objects.
 * Returns null if there is none, or if no API server responds.
 */
export const readForeignIngressClass = async ({ host }: CollectorContext): Promise<true | null> => {
  const response = await host.kube.get({ who: 'admin', port: 6443 }, PATH)
  const found = response?.status === 200 ? parseJsonAs(IngressClassSchema, response.body) : null
  if (found === null) return null
  return OWN_RELEASES.has(found.metadata.annotations['meta.helm.sh/release-name'] ?? '') ? null : true
}
