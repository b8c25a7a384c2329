import {
  type Claim,
  DROVER,
  type Held,
  K3S,
  type K3sConfig,
  renderConfig,
  type Role,
  uninstallOf,
  unitFileOf,
} from '@drover/protocol'
import { renderKillall } from './killall-script.ts'
import { renderHeld, renderMark } from './marks.ts'
import { wholeToken } from './token.ts'
import { renderUninstall } from './uninstall-script.ts'
import { renderUnit } from './unit.ts'

/** A file that should exist, with its full contents and mode. */
export type WantedFile = { readonly path: string; readonly text: string; readonly mode: number }

/** The input of the `k3s.config` step. */
export type Settings = {
  readonly role: Role
  readonly claim: Claim
  readonly config: K3sConfig
  /**
   * The cluster's CA hash in k3s's format. While it is unknown, k3s sends its tokens without verifying the
   * server.
   */
  readonly ca?: string | undefined
  /** The generation of each cluster token and key that the host gets. Defaults to the first. */
  readonly held?: Held | undefined
  /** Hashes of previous server tokens; see `CredentialsMarker`. */
  readonly earlier?: readonly string[]
  readonly secrets: Readonly<Record<string, string>>
}

/**
 * Returns all k3s files for a role in write order. The claim comes last, because its presence means that the
 * other files are in place.
 */
export const wantedFiles = ({
  role,
  claim,
  config,
  secrets,
  ca,
  held,
  earlier = [],
}: Settings): readonly WantedFile[] => [
  ...(role === 'server'
    ? [
        {
          path: K3S.serverToken,
          text: `${wholeToken(secrets['server-token'] ?? '', 'server', ca)}\n`,
          mode: 0o600,
        },
      ]
    : []),
  { path: K3S.agentToken, text: `${wholeToken(secrets['agent-token'] ?? '', 'node', ca)}\n`, mode: 0o600 },
  { path: K3S.dropIn, text: renderConfig(config), mode: 0o600 },
  { path: K3S.killall, text: renderKillall(), mode: 0o755 },
  { path: uninstallOf(role), text: renderUninstall(role), mode: 0o755 },
  { path: unitFileOf(role), text: renderUnit(role), mode: 0o644 },
  ...(held === undefined
    ? []
    : [{ path: DROVER.held, text: renderHeld({ held, earlier: [...earlier] }), mode: 0o600 }]),
  { path: DROVER.claim, text: renderMark(claim), mode: 0o644 },
]
