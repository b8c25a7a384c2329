import { DroverError, userSecretSealContext } from '@drover/protocol'
import { type KubeconfigCredentials, renderKubeconfig } from '@drover/protocol/kubeconfig'
import { sealSecret, toBase64Url } from '@drover/protocol/node'
import { parseAdminKubeconfig } from '../../core/kubernetes/kubeconfig.ts'
import type { HostReader } from '../../host/host.ts'
import { type AbsolutePath, absolutePath } from '../../host/path.ts'
import { HOST_PATHS } from '../../host/read/k3s-markers.ts'
import type { StepContext, StepModule } from '../shared/step.ts'
import { recipientKeyOf } from '../shared/seal-result.ts'

type Context = StepContext<'kubeconfig.read'>

/** With `write-kubeconfig`, k3s leaves only a link in the usual place. */
const readKubeconfigPath = async (host: HostReader): Promise<AbsolutePath> => {
  const config = (await host.files.text(HOST_PATHS.dropIn)) ?? ''
  const path = /^write-kubeconfig: "((?:\/(?!\.\.?[/"])[^/"\\]+)+)"$/m.exec(config)?.[1]
  const moved = path === undefined ? null : absolutePath(path)
  return moved !== null && (await host.files.has(moved)) ? moved : HOST_PATHS.kubeconfig
}

export const readAdminKubeconfig = async (host: HostReader): Promise<KubeconfigCredentials> => {
  const path = await readKubeconfigPath(host)
  const stat = await host.files.stat(path)
  if (stat?.kind !== 'file')
    throw new DroverError(
      'kubeconfig.unsafe',
      `${path} is ${stat === null ? 'missing' : 'not a regular file'}`,
    )
  const admin = parseAdminKubeconfig((await host.files.text(path)) ?? '')
  if (admin === null) throw new DroverError('kubeconfig.unsafe', `${path} doesn't look the way k3s writes it`)
  return admin
}

const recipientKey = ({ order }: Context): Uint8Array => recipientKeyOf(order, 'the answer')

/**
 * Reads the admin kubeconfig, sets the server address that users connect to, and encrypts it with the
 * requester's public key.
 */
export const kubeconfigReadStep: StepModule<'kubeconfig.read'> = {
  check: async (host, context) => {
    await readAdminKubeconfig(host)
    recipientKey(context)
    return { is: 'needed', message: 'it was requested' }
  },
  apply: () => Promise.resolve(null),
  verify: async (host, context) => {
    const text = renderKubeconfig(await readAdminKubeconfig(host), {
      server: context.params.server,
      cluster: context.params.context,
    })
    const sealContext = userSecretSealContext(context.order.cluster, context.params.request)
    return {
      sealed: toBase64Url(
        await sealSecret(new TextEncoder().encode(text), sealContext, recipientKey(context)),
      ),
    }
  },
  undo: 'nothing-to-undo',
}
