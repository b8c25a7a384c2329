import * as z from 'zod'
import { parseJsonAs } from '../../core/json.ts'
import type { HostReader } from '../host.ts'
import { ADMIN_IDENTITY } from '../kube.ts'

/** The Deployments in kube-system that k3s replaces when it is upgraded. */
const PACKAGED_DEPLOYMENTS = ['coredns', 'local-path-provisioner', 'metrics-server', 'traefik'] as const

const count = (): z.ZodDefault<z.ZodInt> => z.int().default(0)

const DeploymentSchema = z.lazy(() =>
  z.object({
    metadata: z.object({ generation: count() }),
    spec: z.object({ replicas: z.int().default(1) }),
    status: z.object({
      observedGeneration: count(),
      replicas: count(),
      updatedReplicas: count(),
      availableReplicas: count(),
    }),
  }),
)

/** `problem` is null once the Deployment is rolled out and available. */
export type PackagedDeployment = { readonly name: string; readonly problem: string | null }

const problemOf = ({ metadata, spec, status }: z.infer<typeof DeploymentSchema>): string | null => {
  if (status.availableReplicas < spec.replicas)
    return `${String(status.availableReplicas)}/${String(spec.replicas)} available`
  const isRolledOut =
    status.observedGeneration >= metadata.generation && status.updatedReplicas >= status.replicas
  return isRolledOut ? null : 'still rolling out'
}

/** Reads those of k3s's packaged Deployments that exist, on a server. Returns null if the API request fails. */
export const readPackagedDeployments = async (
  host: HostReader,
): Promise<readonly PackagedDeployment[] | null> => {
  const found: PackagedDeployment[] = []
  for (const name of PACKAGED_DEPLOYMENTS) {
    const path = `/apis/apps/v1/namespaces/kube-system/deployments/${name}` as const
    const response = await host.kube.get(ADMIN_IDENTITY, path)
    if (response?.status !== 200 && response?.status !== 404) return null
    const deployment = parseJsonAs(DeploymentSchema, response.body)
    if (deployment !== null) found.push({ name, problem: problemOf(deployment) })
  }
  return found
}
