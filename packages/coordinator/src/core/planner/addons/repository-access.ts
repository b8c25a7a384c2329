import { type AddonSpec, type ChartValues, k3sAddonName } from '@drover/protocol'
import { type ChartSource, chartSourceOf, toHelmYaml } from '@drover/protocol/spec'
import type { AddonFile } from '../desired-state/addon-file.ts'

const loginNameOf = ({ name }: AddonSpec): string => `${name}-login`

/** Returns the fields of a HelmChart with which Helm reaches a private repository. */
export const repositoryAccessOf = (addon: AddonSpec): ChartValues => {
  const { auth, ca, plainHttp } = addon
  const kind = chartSourceOf(addon)?.kind
  if (kind === 'cache') return {}
  const secret = { name: auth?.secretName ?? k3sAddonName(loginNameOf(addon)) }
  return {
    ...(auth === undefined ? {} : { [kind === 'registry' ? 'dockerRegistrySecret' : 'authSecret']: secret }),
    ...(ca === undefined ? {} : { repoCA: ca }),
    ...(plainHttp === true ? { plainHTTP: true } : {}),
  }
}

const secretContentOf = (source: ChartSource, login: object): object => {
  if (source.kind !== 'registry') return { type: 'kubernetes.io/basic-auth', stringData: login }
  const [, , host = ''] = source.url.split('/')
  const registry = /^(?:registry-1\.)?docker\.io$/.test(host) ? 'https://index.docker.io/v1/' : host
  return {
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { '.dockerconfigjson': JSON.stringify({ auths: { [registry]: login } }) },
  }
}

/**
 * Renders the Secret with a repository's login. It has a file of its own, which is removed after the chart's,
 * because the job that uninstalls the chart mounts it too.
 */
export const loginFilesOf = (addon: AddonSpec): readonly AddonFile[] => {
  const { username, password } = addon.auth ?? {}
  const source = chartSourceOf(addon)
  if (password === undefined || source === undefined || source.kind === 'cache') return []
  const name = loginNameOf(addon)
  const body = toHelmYaml({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: k3sAddonName(name), namespace: 'kube-system' },
    ...secretContentOf(source, { username, password }),
  })
  return [{ name, body, watch: { charts: [], pods: [] } }]
}
