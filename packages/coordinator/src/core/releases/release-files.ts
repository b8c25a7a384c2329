// Decides which files of k3s's releases the coordinator downloads, for whom, and how long it keeps them.
import { isInAny, k3sBinaryAssetName, type StepParams, type Time } from '@drover/protocol'
import { NON_UNIQUE_ADDRESSES } from '../planner/firewall/resolve-firewall.ts'

export type ReleaseFile = { readonly version: string; readonly name: string; readonly sha256: string }

/** Lists the files that a step would download from upstream. */
export const upstreamFilesOf = (params: StepParams<'binary.install'>): readonly ReleaseFile[] => {
  const { origin, version, arch, sha256, images } = params
  if (origin !== 'release') return []
  return [{ name: k3sBinaryAssetName(arch), sha256 }, ...images].map((file) => ({ ...file, version }))
}

type Nic = {
  readonly vpn?: unknown
  readonly addresses: readonly { readonly ip: string; readonly prefix: number }[]
}

/** An IPv6 host changes its temporary addresses more often than it reports them. */
const isSourceOf = ({ addresses }: Nic, source: string): boolean =>
  addresses.some(({ ip }) => ip === source || (ip.includes(':') && isInAny([`${ip}/64`], source)))

/**
 * True if a connection from `source` comes from this host over a subnet that it shares with the coordinator.
 * Equal subnets alone prove nothing, because a shop behind NAT may use the same one as the office.
 */
export const isOnCoordinatorNetwork = (
  nics: readonly Nic[],
  { source, coordinator }: { readonly source: string; readonly coordinator: readonly string[] },
): boolean => {
  const routable = coordinator.filter((ip) => !NON_UNIQUE_ADDRESSES.test(ip))
  const direct = nics.filter(({ vpn }) => vpn === undefined)
  if (isInAny(['127.0.0.0/8', '::1/128'], source))
    return direct.some(({ addresses }) => addresses.some(({ ip }) => routable.includes(ip)))
  return direct.some((nic) => {
    const subnets = nic.addresses.map(({ ip, prefix }) => `${ip}/${String(prefix)}`)
    return isSourceOf(nic, source) && routable.some((ip) => isInAny(subnets, ip))
  })
}

/** The files of the newest plan that needs any. No other plan's are kept, so plans can't fill the disk. */
export type PlannedFiles = {
  /** Null for a plan that is yet to be made. */
  readonly plan: string | null
  readonly at: Time
  readonly files: readonly ReleaseFile[]
}

const PLAN_RETENTION_MS = 86_400_000

type RetentionInput = {
  /** The hashes that clusters on the coordinator's network run, or are about to. */
  readonly inUse: ReadonlySet<string>
  readonly planned: PlannedFiles | null
  readonly now: Time
}

/** A rollback needs no file here, because each host keeps its previous binary. */
export const isRetained = (sha256: string, { inUse, planned, now }: RetentionInput): boolean =>
  inUse.has(sha256) ||
  (planned !== null &&
    now - planned.at < PLAN_RETENTION_MS &&
    planned.files.some((file) => file.sha256 === sha256))
