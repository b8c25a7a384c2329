import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { HostResponseSchema, type HostResponse as HostShown } from '@drover/protocol'
import * as z from 'zod'
import type { ExecResult } from '../command.ts'
import type { Host } from '../host.ts'
import type { HostKindName } from '../host-kinds.ts'
import { until } from '../until.ts'
import { openDroverLab, type DroverLab, type DroverLabSpec } from './drover-lab.ts'
import { prepareK3sBinary, type K3sBinary } from './k3s-binary.ts'

/**
 * A ready-to-use test environment: lab hosts that are enrolled with a `role` label, and a coordinator that
 * has k3s cached.
 */
export type Site = DroverLab & {
  readonly k3s: K3sBinary
  /**
   * Enrols a host with a new join command, created with these arguments. Use `inventory` to wait for its
   * inventory.
   */
  readonly join: (host: Host, ...args: readonly string[]) => Promise<ExecResult>
  readonly inventory: (name: string) => Promise<HostShown>
  /**
   * Writes a spec file to the admin's directory and returns its path. `VERSION` is replaced with the k3s
   * version.
   */
  readonly spec: (name: string, text: string) => string
  /** Runs the k3s binary's kubectl on the admin machine. */
  readonly kubectl: (kubeconfig: string, ...args: readonly string[]) => Promise<string>
}

/**
 * Options for `openSite`. `hosts` maps each host name to its `role` label, or to null for a host that isn't
 * enrolled.
 */
export type LabSiteOptions = {
  readonly name: string
  readonly hosts: Readonly<Record<string, string | null>>
  readonly defaultRoute?: false
  readonly kind?: HostKindName
  /** Extra Debian packages to preinstall on all hosts. */
  readonly installed?: readonly string[]
  /** The number of NICs per host. The second and third are on host-only networks. */
  readonly nics?: 2 | 3
} & Pick<DroverLabSpec, 'otherArch' | 'images'>

/** Creates a lab, imports k3s into the coordinator's cache and enrols the hosts with join commands. */
export const openSite = async ({ name, hosts, ...options }: LabSiteOptions): Promise<Site> => {
  const work = mkdtempSync(join(tmpdir(), 'drover-site-'))
  const k3s = await prepareK3sBinary(work)
  process.stdout.write(`${name}: on ${k3s.description}\n`)
  const drover = await openDroverLab({
    name: `${name}-${String(process.pid)}`,
    hosts: Object.keys(hosts),
    isReal: k3s.isReal,
    ...options,
  })
  const close: Site['close'] = async () => {
    rmSync(work, { recursive: true, force: true })
    return drover.close()
  }
  try {
    const site = siteOf(drover, k3s, close)
    await site.must(['artifacts', 'import', k3s.path, '--version', k3s.version])
    const wanted = Object.entries(hosts).filter(([, role]) => role !== null)
    await Promise.all(
      wanted.map(([host, role]) => site.join(drover.lab.host(host), '--label', `role=${role ?? ''}`)),
    )
    await Promise.all(wanted.map(([host]) => site.inventory(host)))
    return site
  } catch (error) {
    await close()
    throw error
  }
}

const siteOf = (drover: DroverLab, k3s: K3sBinary, close: Site['close']): Site => ({
  ...drover,
  k3s,
  close,
  join: async (host, ...args) => {
    const line = await drover.must(['join-command', '--quiet', ...args])
    const done = await drover.enrol(host, line.trim())
    if (done.code !== 0)
      throw new Error(`the join command failed on ${host.name}: ${done.stdout}${done.stderr}`)
    return done
  },
  inventory: (host) =>
    until(`the inventory of ${host}`, async () => {
      const described = await describeHost(drover, host)
      return Object.keys(described.inventory).length === 3 && described.stale.length === 0 ? described : null
    }),
  spec: (file, text) => {
    const path = join(drover.adminDir, `${file}.yaml`)
    writeFileSync(path, text.replaceAll('VERSION', k3s.version))
    return path
  },
  kubectl: async (kubeconfig, ...args) => {
    const program = k3s.isReal ? [k3s.path] : [process.execPath, k3s.path]
    const done = await drover.lab.admin.exec([...program, 'kubectl', '--kubeconfig', kubeconfig, ...args])
    if (done.code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${done.stderr}`)
    return done.stdout
  },
})

/** Returns the parsed output of `drover describe host -o json`. */
export const describeHost = async (drover: DroverLab, name: string): Promise<HostShown> =>
  HostResponseSchema.parse(JSON.parse(await drover.must(['describe', 'host', name, '-o', 'json'])))

/** Returns the parsed output of `drover get WHAT -o json`. */
export const listResources = async <T>(
  drover: DroverLab,
  what: 'hosts' | 'clusters' | 'runs' | 'snapshots' | 'jobs',
  schema: z.ZodType<T>,
): Promise<T[]> => z.array(schema).parse(JSON.parse(await drover.must(['get', what, '-o', 'json'])))
