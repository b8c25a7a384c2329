import { DroverError, type StepParams } from '@drover/protocol'
import * as z from 'zod'
import { BINDINGS_PATH, EXPIRES_ANNOTATION, KUBECONFIG_LABEL } from '../../core/kubernetes/kubeconfig.ts'
import type { HostReader } from '../../host/host.ts'
import { labelQuery } from '../../host/read/addons/cluster-api.ts'
import { asAdmin, getList } from '../../host/read/kube-objects.ts'
import { changeObject } from './admin-api.ts'
import type { StepModule } from '../shared/step.ts'
import { checkExpectedClaim } from '../preconditions/claim.ts'

type Binding = { readonly name: string; readonly id: string; readonly expiresAt: number }

const StringsSchema = z.record(z.string(), z.string()).default({})
const BindingSchema = z.object({
  metadata: z.object({ name: z.string(), labels: StringsSchema, annotations: StringsSchema }),
})

const listBindings = async (host: HostReader): Promise<readonly Binding[]> => {
  const items = await getList(
    asAdmin(host),
    `${BINDINGS_PATH}?${labelQuery(KUBECONFIG_LABEL)}`,
    BindingSchema,
  )
  if (items === null)
    throw new DroverError('step.tool', "the Kubernetes API doesn't serve ClusterRoleBindings")
  return items.map(({ metadata: { name, labels, annotations } }) => ({
    name,
    id: labels[KUBECONFIG_LABEL] ?? '',
    expiresAt: Date.parse(annotations[EXPIRES_ANNOTATION] ?? ''),
  }))
}

const endedOf = (
  bindings: readonly Binding[],
  { remove, expiredAt }: StepParams<'kubeconfig.revoke'>,
): readonly Binding[] => bindings.filter(({ id, expiresAt }) => remove.includes(id) || expiresAt <= expiredAt)

export const kubeconfigRevokeStep: StepModule<'kubeconfig.revoke'> = {
  check: async (host, { params }) => {
    const mismatch = await checkExpectedClaim(host, params)
    if (mismatch !== null) return mismatch
    return endedOf(await listBindings(host), params).length === 0
      ? { is: 'satisfied', message: 'no such binding exists' }
      : { is: 'needed', message: 'bindings are left' }
  },
  apply: async (host, { params }) => {
    for (const { name } of endedOf(await listBindings(host), params))
      await changeObject(host, { method: 'DELETE', path: `${BINDINGS_PATH}/${encodeURIComponent(name)}` })
    return null
  },
  verify: async (host, { params }) => {
    const bindings = await listBindings(host)
    const [left] = endedOf(bindings, params)
    if (left !== undefined) throw new DroverError('step.tool', `ClusterRoleBinding ${left.name} still exists`)
    return { missing: params.find.filter((id) => !bindings.some((binding) => binding.id === id)) }
  },
  undo: 'nothing-to-undo',
}
