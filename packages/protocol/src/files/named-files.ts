import type { K3sConfig } from '../k3s/config.ts'

/** A file that k3s reads because of a setting, such as `resolv-conf` or `kube-apiserver-arg: oidc-ca-file`. */
export type NamedFile = { readonly option: string; readonly path: string }

/** `private-registry` isn't listed, because k3s starts without that file. */
const FILE_OPTIONS: ReadonlySet<string> = new Set([
  'etcd-s3-endpoint-ca',
  'flannel-cni-conf',
  'flannel-conf',
  'image-credential-provider-config',
  'resolv-conf',
  'vpn-auth-file',
])

const FILE_ARGUMENT = /(?:file|config|-conf|certificate-authority|client-certificate|client-key)$/
const OUTPUT_ARGUMENT = /(?:^|[-_])(?:log|lock|pid)[-_]?file$/

/** Certificates, credentials and kubeconfigs that k3s creates before it starts its components. */
const CREATED_BY_K3S =
  /\/server\/(?:tls|cred|etc)\/|\/agent\/(?:[^/]+\.(?:crt|key|kubeconfig)|etc\/resolv\.conf)$|^\/etc\/rancher\/k3s\/k3s\.yaml$/

const namedByArgument = (option: string, argument: string): readonly NamedFile[] => {
  const [, name = '', path = ''] = /^-*([^=]+)=(.*)$/.exec(argument) ?? []
  return FILE_ARGUMENT.test(name) && !OUTPUT_ARGUMENT.test(name)
    ? [{ option: `${option}: ${name}`, path }]
    : []
}

/** Lists the files that must exist on a host before k3s starts with this config. */
export const filesNamedBy = (config: K3sConfig): readonly NamedFile[] =>
  Object.entries(config)
    .flatMap(([option, value]) => {
      if (FILE_OPTIONS.has(option)) return [{ option, path: String(value) }]
      const list = option.endsWith('-arg') ? [value].flat() : []
      return list.flatMap((argument) => namedByArgument(option, String(argument)))
    })
    .filter(({ path }) => /^(?:\/(?!\.\.?(?:\/|$))[^/$]+)+$/.test(path) && !CREATED_BY_K3S.test(path))
