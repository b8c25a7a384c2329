import {
  type ClusterClaim,
  DROVER_LAYOUT,
  type CredentialGenerations,
  K3S_LAYOUT,
  type K3sConfig,
  renderK3sConfig,
  type Role,
  k3sUnitFileOf,
} from '@drover/protocol'
import { renderKillallScript } from './killall-script.ts'
import { renderCredentialsMarker, renderStateFile } from './markers.ts'
import { toSecureToken } from './token.ts'
import { renderUninstallScript } from './uninstall-script.ts'
import { renderK3sUnit } from './unit.ts'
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
