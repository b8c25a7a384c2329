import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ExistingK3s, Inventory } from '@drover/protocol'
import { writeArtifact } from '../../packages/coordinator/src/store/artifacts.ts'
import { runCliAgainst } from '../../test/kit/cli/connected-io.ts'
import { CORPUS_K3S_VERSION, type CorpusHost } from '../../test/kit/configs/corpus.ts'
import { CORPUS_K3S_SHA256, existingK3sOf, nodeNameOf } from '../../test/kit/configs/existing-k3s.ts'
import { startTestCoordinator, type TestCoordinator } from '../../test/kit/coordinator/coordinator.ts'
import { runStateOf } from '../../test/kit/coordinator/drive.ts'
import {
  enrolHost,
  makeScriptedHost,
  processOrders,
  scriptedInventoryOf,
} from '../../test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '../../test/kit/coordinator/scripted-host-types.ts'

const MAX_ROUNDS = 30

/** A coordinator without sockets, with scripted hosts, and the real CLI on its real routes. */
export type ScriptedSite = {
  readonly coordinator: TestCoordinator
  readonly hosts: readonly ScriptedHost[]
  readonly specFile: string
  readonly drover: (...argv: readonly string[]) => ReturnType<typeof runCliAgainst>
  /** Lets the hosts execute orders until the run is done or the condition holds. */
  readonly run: (until?: () => boolean) => Promise<void>
}

const inventoryOf = ({ name, addresses, nodeIps }: CorpusHost, existing: ExistingK3s | null): Inventory => {
  const { hardware, network, state } = scriptedInventoryOf({ name, ip: addresses[0]?.ip ?? nodeIps[0] })
  const [nic] = network?.nics ?? []
  if (hardware === undefined || network === undefined || state === undefined || nic === undefined)
    throw new Error('the scripted inventory is incomplete')
  const tunnel = { physical: false, kind: 'tun', mtu: 1280, vpn: { port: 41_641 } }
  const nics = [...Map.groupBy(addresses, ({ iface }) => iface)].map(([iface, own]) =>
    Object.assign({ ...nic, name: iface, addresses: own }, iface.startsWith('tailscale') ? tunnel : {}),
  )
  const k3s = existing === null ? {} : { foreignK3s: ['/usr/local/bin/k3s'], existing }
  return { hardware, network: { ...network, nics }, state: { ...state, ...k3s } }
}

const enrol = async (
  coordinator: TestCoordinator,
  machine: CorpusHost,
  existing: ExistingK3s | null,
): Promise<ScriptedHost> => {
  const host = makeScriptedHost({ name: machine.name, ip: machine.nodeIps[0] })
  await enrolHost(coordinator, host)
  const session = coordinator.hub.session(host.id)
  if (session === undefined) throw new Error(`${host.name} isn't connected`)
  await coordinator.handlers.inventory(
    session,
    { ageMs: { hardware: 0, network: 0, state: 0 }, sections: inventoryOf(machine, existing) },
    { id: 'inventory', waitedMs: 0 },
  )
  // A scripted host registers its Node under its own name.
  return Object.assign(host, { name: nodeNameOf(machine) })
}

/** Enrols the machines, bare or running k3s with their settings, and removes everything after `use`. */
export const withScriptedSite = async <T>(
  machines: readonly CorpusHost[],
  k3s: 'bare' | 'running',
  use: (site: ScriptedSite) => Promise<T>,
): Promise<T> => {
  const coordinator = await startTestCoordinator()
  const folder = mkdtempSync(join(tmpdir(), 'drover-configs-'))
  try {
    // With the binary in the cache, nothing looks up the release.
    const binary = { kind: 'k3s', name: 'k3s', arch: 'amd64', size: 1, addedAt: 1 } as const
    await writeArtifact(coordinator.context.db, {
      ...binary,
      sha256: CORPUS_K3S_SHA256,
      version: CORPUS_K3S_VERSION,
    })
    const token = await coordinator.token('admin')
    const hosts: ScriptedHost[] = []
    for (const machine of machines)
      hosts.push(await enrol(coordinator, machine, k3s === 'bare' ? null : existingK3sOf(machine, machines)))
    const nodes = {}
    return await use({
      coordinator,
      hosts,
      specFile: join(folder, 'home.yaml'),
      drover: (...argv) => runCliAgainst({ coordinator, token }, argv),
      run: async (until = () => false) => {
        for (
          let round = 0;
          round < MAX_ROUNDS && runStateOf(coordinator) !== 'done' && !until();
          round += 1
        ) {
          coordinator.clock.advance(1000)
          await coordinator.plan()
          for (const host of hosts) await processOrders(coordinator, host, nodes)
        }
      },
    })
  } finally {
    rmSync(folder, { recursive: true, force: true })
    await coordinator.remove()
  }
}
