// Finds anonymous access that a config file enables. The flags that enable it are in risky-options.ts.
import * as z from 'zod'
import { standardPathOf } from '../../files/destination.ts'
import { kubeletArgOf } from '../../k3s/kubelet.ts'
import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { itemsOf, settingsIn, settingNameOf } from '../options/option-names.ts'
import { k3sOptionsFor } from '../options/options.ts'
import { type FileRecipient, type HostFile, specFilesFor } from '../spec-files.ts'
import { parseFileData } from './file-data.ts'
import { fileRecipientsOf } from './files.ts'

const AuthenticationConfigSchema = z.object({
  anonymous: z
    .object({ enabled: z.boolean().nullish(), conditions: z.array(z.unknown()).nullish() })
    .nullish(),
})

const KubeletConfigSchema = z.object({
  authentication: z.object({ anonymous: z.object({ enabled: z.boolean().nullish() }).nullish() }).nullish(),
  readOnlyPort: z.number().nullish(),
})

const KUBELET_DROP_INS = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d'

/** A host, its files, and a parser that reads each text only once for all hosts. */
type Host = FileRecipient & {
  readonly files: readonly HostFile[]
  readonly read: (content: string) => unknown
}

const hasSetting = ({ options }: Host, name: string): boolean =>
  settingsIn(options).some((setting) => settingNameOf(setting) === name)

const authenticationConfigOf = ({ files, read }: Host, path: string) => {
  const file = files.find((one) => one.path === path)
  return file === undefined ? undefined : AuthenticationConfigSchema.safeParse(read(file.content)).data
}

/**
 * k3s passes `anonymous-auth=false` to kube-apiserver unless the arguments include `authentication-config`,
 * in exactly that spelling. Without the flag, kube-apiserver allows anonymous access by default.
 * kube-apiserver also rejects a configuration in which both the flag and the file set anonymous access.
 */
const authenticationOf = (host: Host) => {
  const path = settingsIn(host.options).findLast(
    (setting) => settingNameOf(setting) === 'kube-apiserver-arg:authentication-config',
  )?.value
  if (host.role !== 'server' || path === undefined || path === '') return null
  const hasFlag =
    hasSetting(host, 'kube-apiserver-arg:anonymous-auth') ||
    !itemsOf(host.options['kube-apiserver-arg']).some((item) => /^(?:--)?authentication-config=/.test(item))
  return { path, hasFlag, config: authenticationConfigOf(host, path) }
}

/**
 * Returns the path of a server's authentication config if neither that file nor a flag mentions anonymous
 * access, which is then on. A plan closes it with the flag.
 */
export const configWithAnonymousDefault = (spec: ClusterSpec, name: string): string | null => {
  const server = { role: 'server', name, options: k3sOptionsFor(spec, 'server', name) } as const
  const found = authenticationOf({ ...server, files: specFilesFor(spec, server), read: parseFileData })
  if (found?.config === undefined || found.hasFlag) return null
  return (found.config.anonymous ?? null) === null ? found.path : null
}

const apiServerWarnings = (host: Host): readonly Message[] => {
  const found = authenticationOf(host)
  if (found === null) return []
  const { path, hasFlag, config } = found
  if (config === undefined) return hasFlag ? [] : [createMessage('finding.anonymous-unknown', { path })]
  const { anonymous = null } = config
  if (anonymous === null) return []
  if (hasFlag) return [createMessage('finding.anonymous-twice', { path })]
  return isUnlimited(anonymous) ? [createMessage('finding.anonymous-enabled', { path })] : []
}

const isUnlimited = ({
  enabled,
  conditions,
}: NonNullable<z.infer<typeof AuthenticationConfigSchema>['anonymous']>): boolean =>
  enabled === true && (conditions ?? []).length === 0

/**
 * Lists the kubelet's config files in the order in which the kubelet reads them. k3s copies the files named
 * by the `config` and `config-dir` arguments into the kubelet's drop-in folder.
 */
const kubeletFilesOf = ({ files, options }: Host): readonly HostFile[] => {
  const [config, folder] = ['config', 'config-dir'].map((flag) =>
    standardPathOf(kubeletArgOf(options['kubelet-arg'], flag) ?? '', options).replace(/\/+$/, ''),
  )
  const dropInNameOf = (path: string): string | null => {
    if (path.startsWith(`${KUBELET_DROP_INS}/`)) return path.slice(KUBELET_DROP_INS.length + 1)
    if (path === config) return '10-cli-config.conf'
    const isInFolder = folder !== '' && path.startsWith(`${folder ?? ''}/`) && path.endsWith('.conf')
    return isInFolder ? `20-cli-config-dir${path}` : null
  }
  return files
    .flatMap((file) => {
      const name = dropInNameOf(file.path)
      return name === null ? [] : [{ name, file }]
    })
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ file }) => file)
}

/** For each setting, the last config file that sets it wins, unless a kubelet flag overrides all the files. */
const kubeletWarnings = (host: Host): readonly Message[] => {
  const settings = kubeletFilesOf(host).map(({ path, content }) => {
    const config = KubeletConfigSchema.safeParse(host.read(content)).data
    return { path, isAnonymous: config?.authentication?.anonymous?.enabled, port: config?.readOnlyPort }
  })
  const anonymous = settings.findLast(({ isAnonymous }) => typeof isAnonymous === 'boolean')
  const readOnly = settings.findLast(({ port }) => typeof port === 'number')
  return [
    ...(anonymous?.isAnonymous === true && !hasSetting(host, 'kubelet-arg:anonymous-auth')
      ? [createMessage('finding.anonymous-kubelet', { path: anonymous.path })]
      : []),
    ...(readOnly !== undefined && readOnly.port !== 0 && !hasSetting(host, 'kubelet-arg:read-only-port')
      ? [createMessage('finding.kubelet-read-only-port', { path: readOnly.path })]
      : []),
  ]
}

/**
 * Returns the file recipients that can exist under this spec. If a role lists its hosts only by name, the
 * role as a whole counts only if one of those hosts has no settings or files of its own.
 */
const possibleHostsOf = (spec: ClusterSpec): readonly FileRecipient[] => {
  const all = fileRecipientsOf(spec)
  const distinct = new Set(all.map(({ name }) => name))
  return all.filter(({ role, name }) => {
    const group = role === 'server' ? spec.servers : spec.agents
    if (group?.names === undefined || group.select !== undefined) return group !== undefined
    return group.names.some((one) => (name === undefined ? !distinct.has(one) : one === name))
  })
}

/** Warns if the API or a kubelet would answer requests without a login, because of a config file. */
export const anonymousAccessWarningsOf = (spec: ClusterSpec): readonly Message[] => {
  const parsed = new Map<string, unknown>()
  const read = (content: string): unknown => parsed.getOrInsertComputed(content, parseFileData)
  const warnings = possibleHostsOf(spec)
    .map((host) => ({ ...host, files: specFilesFor(spec, host), read }))
    .flatMap((host) => [...apiServerWarnings(host), ...kubeletWarnings(host)])
  return [...new Map(warnings.map((one) => [JSON.stringify(one), one])).values()]
}
