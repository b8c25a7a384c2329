import { k3sAddonName } from '@drover/protocol'
import * as z from 'zod'
import type { CollectorContext } from '../collector.ts'
import { tryReadAsAdmin } from '../../host/kube.ts'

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
  const found = await tryReadAsAdmin(host.kube, PATH, IngressClassSchema)
  if (found === null) return null
  return OWN_RELEASES.has(found.metadata.annotations['meta.helm.sh/release-name'] ?? '') ? null : true
}
