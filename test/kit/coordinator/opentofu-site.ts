import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type HostResponse, type Order, shellLine } from '@drover/protocol'
import { onTestFinished } from 'vitest'
import { loginDetailsOf } from '../../../packages/coordinator/src/system/login-details.ts'
import { dataDirAt, readSettings } from '../../../packages/coordinator/src/system/data-dir.ts'
import { startTestCoordinator, type TestCoordinator } from './coordinator.ts'
import { connectHost, disconnectHost, enrolHost, makeScriptedHost, processOrders } from './scripted-host.ts'
import type { ScriptedHost, ScriptedNodes } from './scripted-host-types.ts'
import { nodeNameOf } from './scripted-orders.ts'

const REPOSITORY = join(import.meta.dirname, '../../..')

/** A machine is a file. Like a provider's API, its destruction returns only when the machine is gone. */
const MAIN = `variable "names" { type = set(string) }
variable "discard_claims" {
  type    = list(string)
  default = []
}
module "drover" {
  source       = "./drover"
  join_command = "join drvj1_a --key drvk1_a"
  spec_file    = "cluster/home.yaml"
  hosts        = [for one in terraform_data.machine : one.output]

  discard_claims = var.discard_claims
}
resource "terraform_data" "machine" {
  for_each         = var.names
  input            = each.key
  triggers_replace = module.drover.user_data
  provisioner "local-exec" { command = "touch machines/\${each.key}" }
  provisioner "local-exec" {
    when    = destroy
    command = "mv machines/\${each.key} ending/ && while [ -e ending/\${each.key} ]; do sleep 0.1; done"
  }
}`

type Result = { readonly code: number; readonly stdout: string; readonly output: string }

const etcdMembersOf = (hosts: readonly ScriptedHost[]) =>
  hosts
    .filter(({ facts }) => facts.etcd !== 'none')
    .map(({ name, ip, facts }) => ({
      id: ip.replaceAll('.', ''),
      name,
      peer: `https://${ip}:2380`,
      learner: facts.etcd === 'learner',
    }))

/** Runs a scripted host for each machine. Its role label is the first word of its name. */
const runMachines = (coordinator: TestCoordinator, folder: string) => {
  const hosts: ScriptedHost[] = []
  const nodes: ScriptedNodes = {}
  const existing = new Map<string, ScriptedHost>()
  const destroyed: { readonly name: string; readonly ranK3s: boolean }[] = []
  const host = (name: string): ScriptedHost => {
    const found = existing.get(name)
    if (found === undefined) throw new Error(`there is no machine ${name}`)
    return found
  }
  /** Scripted hosts leave out what these steps do to another host. */
  const applyToTarget = (order: Order): undefined => {
    const node = nodes[nodeNameOf(order)]
    if (order.kind === 'node.drain' && node !== undefined) node.cordoned = true
    if (order.kind !== 'etcd.remove') return
    const target = host(nodeNameOf(order))
    target.facts = { ...target.facts, etcd: 'none' }
  }
  const create = async (name: string): Promise<void> => {
    const ip = `10.0.0.${String(11 + hosts.length)}`
    const created = makeScriptedHost({ name, ip, labels: { role: name.replace(/-.*/, '') } })
    created.result = applyToTarget
    await enrolHost(coordinator, created)
    hosts.push(created)
    existing.set(name, created)
  }
  const stop = async (name: string): Promise<void> => {
    await disconnectHost(coordinator, host(name))
    const node = nodes[name]
    if (node !== undefined) node.ready = false
  }
  const advanceOneSecond = async (): Promise<void> => {
    for (const name of readdirSync(join(folder, 'machines'))) if (!existing.has(name)) await create(name)
    for (const name of readdirSync(join(folder, 'ending'))) {
      destroyed.push({ name, ranK3s: host(name).facts.k3s !== null })
      await stop(name)
      existing.delete(name)
      rmSync(join(folder, 'ending', name))
    }
    coordinator.clock.advance(1000)
    await coordinator.plan()
    for (const one of hosts) {
      one.etcdMembers = etcdMembersOf(hosts.filter(({ name }) => name in nodes))
      await processOrders(coordinator, one, nodes)
    }
  }
  const stopping = new AbortController()
  const running = (async () => {
    for (; !stopping.signal.aborted; await delay(200)) await advanceOneSecond()
  })()
  return {
    host,
    destroyed,
    /** Enrols a host that OpenTofu doesn't manage. */
    addOtherHost: create,
    /** A scripted host sends its inventory only when it connects. */
    setVolumes: async (name: string, volumes: readonly string[]): Promise<void> => {
      host(name).volumes = [...volumes]
      await connectHost(coordinator, host(name), nodes)
    },
    powerOff: async (...names: string[]): Promise<void> => {
      for (const name of names) await stop(name)
      coordinator.clock.advance(120_000)
    },
    /** Lists the steps on Nodes, such as `node.drain agent-1`. */
    steps: (): readonly string[] =>
      hosts.flatMap(({ ledger }) => ledger.map((order) => `${order.kind} ${nodeNameOf(order)}`)),
    close: (): Promise<void> => {
      stopping.abort()
      return running
    },
  }
}

const writeProfile = async (coordinator: TestCoordinator, path: string): Promise<void> => {
  await coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  const { port } = coordinator.app.server.address() as AddressInfo
  const { pin, key } = loginDetailsOf(readSettings(dataDirAt(coordinator.root)), coordinator.context.keys)
  const token = await coordinator.token('operator')
  const profile = { version: 1, url: `https://127.0.0.1:${String(port)}`, pin, key, token }
  writeFileSync(path, JSON.stringify(profile), { mode: 0o600 })
}

/** A real `tofu` with Drover's module and the CLI's bundle `cli`, against a coordinator with scripted hosts. */
export const openTofuSite = async (cli: string) => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-opentofu-'))
  for (const name of ['bin', 'machines', 'ending']) mkdirSync(join(folder, name))
  const coordinator = await startTestCoordinator()
  const { close, ...machines } = runMachines(coordinator, folder)
  onTestFinished(async () => {
    await close()
    await coordinator.remove()
    rmSync(folder, { recursive: true })
  })
  const env = {
    PATH: `${folder}/bin:${process.env['PATH'] ?? ''}`,
    HOME: folder,
    DROVER_PROFILE: join(folder, 'profile.json'),
    NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'],
  }
  await writeProfile(coordinator, env.DROVER_PROFILE)
  const run = (program: string, args: readonly string[]): Promise<Result> =>
    new Promise((resolve) => {
      execFile(program, args, { cwd: folder, env }, (error, stdout, stderr) =>
        resolve({ code: error === null ? 0 : Number(error.code), stdout, output: stdout + stderr }),
      )
    })
  const must = async (running: Promise<Result>): Promise<string> => {
    const { code, stdout, output } = await running
    if (code !== 0) throw new Error(output)
    return stdout
  }
  const setCli = (line: string): void =>
    writeFileSync(join(folder, 'bin/drover'), `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  const write = (name: string, content: string | Buffer): void => {
    const path = join(folder, 'cluster', name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, content)
  }
  const tofu = (...args: string[]): Promise<Result> => run('tofu', [...args, '-no-color'])
  const drover = async (...args: string[]): Promise<unknown> => JSON.parse(await must(run('drover', args)))
  const apply = (names: readonly string[], spec: string | Buffer): Promise<Result> => {
    write('home.yaml', spec)
    writeFileSync(join(folder, 'terraform.tfvars.json'), JSON.stringify({ names }))
    return tofu('apply', '-auto-approve')
  }
  setCli(`exec ${shellLine([process.execPath, cli])} "$@"`)
  cpSync(join(REPOSITORY, 'deploy/opentofu'), join(folder, 'drover'), { recursive: true })
  writeFileSync(join(folder, 'main.tf'), MAIN)
  await must(tofu('init'))
  return {
    ...machines,
    tofu,
    drover,
    /** Writes a file beside the spec. */
    write,
    /** Replaces the CLI with one that accepts any spec and lists no hosts. */
    stubCli: (): void => setCli("echo '[]'"),
    /** Runs `tofu apply` with these machines and this spec. */
    apply,
    mustApply: (names: readonly string[], spec: string | Buffer): Promise<string> => must(apply(names, spec)),
    hasChanges: async (): Promise<boolean> => !(await must(tofu('plan'))).includes('No changes.'),
    members: async (): Promise<readonly string[]> =>
      ((await drover('get', 'hosts', '-o', 'json')) as HostResponse[])
        .flatMap(({ name, cluster }) => (cluster === null ? [] : name))
        .toSorted(),
  }
}
