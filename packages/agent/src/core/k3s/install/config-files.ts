import {
  type ClusterClaim,
  type CredentialGenerations,
  DROVER_LAYOUT,
  formatProxyUrl,
  K3S_LAYOUT,
  type K3sConfig,
  k3sUnitFileOf,
  parseProxy,
  type ProxySettings,
  renderK3sConfig,
  type Role,
} from '@drover/protocol'
import { renderKillallScript } from './killall-script.ts'
import { renderCredentialsMarker, renderStateFile } from './markers.ts'
import { toSecureToken } from './token.ts'
import { renderUninstallScript } from './uninstall-script.ts'
import { DROVER_FILE_HEADER, renderK3sUnit } from './unit.ts'
import { type K3sPrograms, STANDARD_PROGRAMS } from './programs.ts'

/** A file that should exist, with its full contents and mode. */
export type DesiredFile = { readonly path: string; readonly text: string; readonly mode: number }

/** The input of the `k3s.config` step. */
export type K3sConfigInput = {
  readonly role: Role
  readonly claim: ClusterClaim
  readonly config: K3sConfig
  /**
   * The cluster's CA hash in k3s's format. While it is unknown, k3s sends its tokens without verifying the
   * server.
   */
  readonly ca?: string | undefined
  /** Which version of each rotatable cluster token and key the host gets. Defaults to the first version. */
  readonly held?: CredentialGenerations | undefined
  /** Hashes of the cluster's previous server tokens, which older snapshots need; see `CredentialsMarker`. */
  readonly earlier?: readonly string[]
  readonly programs?: K3sPrograms
  readonly secrets: Readonly<Record<string, string>>
}

/**
 * Returns all k3s files for a role in write order. The cluster membership record (claim.json) comes last,
 * because its presence means that the other files are in place.
 */
export const desiredK3sFiles = ({
  role,
  claim,
  config,
  secrets,
  ca,
  held,
  earlier = [],
  programs = STANDARD_PROGRAMS,
}: K3sConfigInput): readonly DesiredFile[] => [
  ...(role === 'server'
    ? [
        {
          path: K3S_LAYOUT.serverToken,
          text: `${toSecureToken(secrets['server-token'] ?? '', 'server', ca)}\n`,
          mode: 0o600,
        },
      ]
    : []),
  {
    path: K3S_LAYOUT.agentToken,
    text: `${toSecureToken(secrets['agent-token'] ?? '', 'node', ca)}\n`,
    mode: 0o600,
  },
  { path: K3S_LAYOUT.dropIn, text: renderK3sConfig(config), mode: 0o600 },
  { path: programs.killall, text: renderKillallScript(), mode: 0o755 },
  { path: programs.uninstall[role], text: renderUninstallScript(role, programs), mode: 0o755 },
  { path: k3sUnitFileOf(role), text: renderK3sUnit(role, programs), mode: 0o644 },
  ...(held === undefined
    ? []
    : [
        {
          path: DROVER_LAYOUT.held,
          text: renderCredentialsMarker({ held, earlier: [...earlier] }),
          mode: 0o600,
        },
      ]),
  { path: DROVER_LAYOUT.claim, text: renderStateFile(claim), mode: 0o644 },
]

/** The ranges and domains of nodes, pods and services. Registries there are reached without the proxy. */
const DEFAULT_NO_PROXY = '127.0.0.0/8 10.0.0.0/8 172.16.0.0/12 192.168.0.0/16 fc00::/7 .svc .cluster.local'

/**
 * Renders the environment that makes k3s's containerd pull images through the host's proxies. The CONTAINERD_
 * prefix keeps k3s itself from using them, because servers and kubelets must connect directly.
 */
export const renderProxyEnv = ({ http, https, except }: ProxySettings, config: K3sConfig): string => {
  const own = ['cluster-cidr', 'service-cidr', 'node-ip'].flatMap((key) => config[key] ?? [])
  const direct = `${except} ${DEFAULT_NO_PROXY} ${own.join(' ')}`
    .split(/[\s,]+/)
    .filter((entry) => entry !== '')
  const lines = [
    ...(http === '' ? [] : [`CONTAINERD_HTTP_PROXY=${normalizeProxyUrl(http)}`]),
    ...(https === '' ? [] : [`CONTAINERD_HTTPS_PROXY=${normalizeProxyUrl(https)}`]),
    `CONTAINERD_NO_PROXY=${[...new Set(direct)].join(',')}`,
  ]
  return [DROVER_FILE_HEADER, ...(http === '' && https === '' ? [] : lines), ''].join('\n')
}

/** Makes the proxy's scheme and port explicit, because Go's defaults differ from curl's. */
const normalizeProxyUrl = (text: string): string => {
  const proxy = parseProxy(text)
  if (proxy === null) return text
  const [, login = ''] = /^(?:https?:\/\/)?(.*@)?/i.exec(text) ?? []
  return formatProxyUrl(proxy).replace('//', () => `//${login}`)
}

/** Removes the Drover-specific lines from a generated unit or script. */
const stripDroverLines = (text: string): string =>
  text
    .split('\n')
    .filter((line) => line !== DROVER_FILE_HEADER && !line.startsWith('ExecStartPost='))
    .join('\n')

/**
 * Config keys that only make sense under Drover, which schedules the snapshots and keeps the tokens in its
 * own files.
 */
const DROVER_ONLY_KEYS = /^(?:etcd-disable-snapshots|token-file|agent-token-file): .*\n/gm

const UNMANAGED_HEADER = '# The settings of k3s: changes take effect when it is restarted.\n'

/**
 * Renders the config file that replaces Drover's drop-in when a host is released from management. It has the
 * same settings, with k3s's built-in snapshots re-enabled.
 */
export const renderUnmanagedConfig = (dropIn: string, role: Role): string => {
  const settings = dropIn.replace(/^#.*\n/, '').replaceAll(DROVER_ONLY_KEYS, '')
  const tokens =
    role === 'server'
      ? `agent-token-file: ${JSON.stringify(K3S_LAYOUT.releasedAgentToken)}\ntoken-file: ${JSON.stringify(K3S_LAYOUT.releasedServerToken)}\n`
      : `token-file: ${JSON.stringify(K3S_LAYOUT.releasedAgentToken)}\n`
  return `${UNMANAGED_HEADER}${settings}${tokens}`
}

/** Returns the unit and scripts for a k3s role that Drover no longer manages. */
export const unmanagedK3sServiceFiles = (
  role: Role,
  programs = STANDARD_PROGRAMS,
): readonly DesiredFile[] => [
  { path: programs.killall, text: stripDroverLines(renderKillallScript()), mode: 0o755 },
  {
    path: programs.uninstall[role],
    text: stripDroverLines(renderUninstallScript(role, programs)),
    mode: 0o755,
  },
  { path: k3sUnitFileOf(role), text: stripDroverLines(renderK3sUnit(role, programs)), mode: 0o644 },
]
