import type { IssuedKubeconfig } from '../resources/kubeconfig.ts'
import type { KubeconfigKey } from './certificate-request.ts'
import { encodeBase64 } from './pem.ts'

/** The base64-encoded CA, client certificate and client key of a kubeconfig. */
export type KubeconfigCredentials = { readonly ca: string; readonly cert: string; readonly key: string }

type KubeconfigNames = { readonly server: string; readonly cluster: string; readonly user?: string }

/** Quotes a name that YAML would read as a number, a boolean or null. */
const scalar = (name: string): string =>
  /^(?:\d.*|y|n|yes|no|on|off|true|false|null)$/.test(name) ? JSON.stringify(name) : name

/** Renders a kubeconfig. Its user and context are named `USER@CLUSTER`, or `CLUSTER` if no user is given. */
export const renderKubeconfig = (
  { ca, cert, key }: KubeconfigCredentials,
  { server, cluster, user }: KubeconfigNames,
): string => {
  const name = scalar(user === undefined ? cluster : `${user}@${cluster}`)
  return `apiVersion: v1
kind: Config
clusters:
- name: ${scalar(cluster)}
  cluster:
    certificate-authority-data: ${ca}
    server: ${server}
users:
- name: ${name}
  user:
    client-certificate-data: ${cert}
    client-key-data: ${key}
contexts:
- name: ${name}
  context:
    cluster: ${scalar(cluster)}
    user: ${name}
current-context: ${name}
`
}

/** Builds a kubeconfig from the response of the route `kubeconfig.issue` and the private key. */
export const assembleKubeconfig = (
  issued: IssuedKubeconfig,
  { privateKey }: KubeconfigKey,
  names: KubeconfigNames = issued,
): string =>
  renderKubeconfig(
    { ca: encodeBase64(issued.ca), cert: encodeBase64(issued.certificate), key: encodeBase64(privateKey) },
    names,
  )
