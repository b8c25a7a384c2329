import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { DroverLab } from '../lab/drover/drover-lab.ts'
import type { K3sBinary } from '../lab/drover/k3s-binary.ts'
import type { Host } from '../lab/host.ts'
import type { LabLeftovers } from '../lab/teardown.ts'
import type { createDemoTimer } from './clock.ts'
import { print } from './print.ts'

/** Lab hosts can't pull images, so a real k3s is never healthy with these components. */
const COMPONENTS_WITH_IMAGES = ['coredns', 'local-storage', 'metrics-server', 'servicelb', 'traefik']

/** What all acts of a story share. */
export type DemoRun = { readonly k3s: K3sBinary; readonly clock: ReturnType<typeof createDemoTimer> }

/** A part of a story with a lab of its own. Calling it boots that lab. */
export type DemoAct = (run: DemoRun) => Promise<{
  readonly play: () => Promise<void>
  /** Leaves the lab running. Returns its name, and a command that runs the CLI in it. */
  readonly keep: () => { readonly lab: string; readonly command: string }
  readonly close: () => Promise<LabLeftovers>
}>

/** The environment shared by the chapters of one act: a coordinator, hosts, a k3s binary and a timer. */
export type DemoContext = DemoRun & {
  readonly drover: DroverLab
  /** The first server creates the cluster. Demos that grow the cluster have more than one. */
  readonly servers: readonly [Host, ...Host[]]
  readonly workers: readonly [Host, ...Host[]]
}

/**
 * Applies an example spec, with the lab's admin machine as the firewall's admin address, and waits for the
 * run to finish.
 */
export const applyExampleSpec = async (
  { drover, k3s, clock }: DemoContext,
  example: { readonly file: string; readonly takes: string },
): Promise<void> => {
  const text = readFileSync(
    fileURLToPath(new URL(`../../deploy/examples/${example.file}`, import.meta.url)),
    'utf8',
  )
  const spec = join(drover.adminDir, example.file)
  writeFileSync(
    spec,
    text
      .replaceAll('v1.36.2+k3s1', k3s.version)
      .replace('203.0.113.0/24', `${drover.lab.admin.address}/32`)
      .replace('disable: [traefik]', (same) =>
        k3s.isReal ? `disable: [${COMPONENTS_WITH_IMAGES.join(', ')}]` : same,
      ),
  )
  print(
    await clock.time(example.takes, () =>
      drover.must(['apply', '-f', spec, '--yes', '--wait'], { timeoutMs: 900_000 }),
    ),
  )
}

/**
 * Runs `k3s kubectl` on the lab's admin machine, with the fetched kubeconfig. The fake k3s is a script, so it
 * is run with this process's Node.js.
 */
export const kubectl = async ({ drover, k3s }: DemoContext, ...args: readonly string[]): Promise<string> => {
  const command = k3s.isReal ? [k3s.path] : [process.execPath, k3s.path]
  const done = await drover.lab.admin.exec([
    ...command,
    'kubectl',
    '--kubeconfig',
    demoKubeconfigPath(drover),
    ...args,
  ])
  if (done.code !== 0) throw new Error(`kubectl ${args.join(' ')}: ${done.stderr}`)
  return done.stdout
}

/** Returns the path of the demo's kubeconfig. */
export const demoKubeconfigPath = (drover: DroverLab): string => join(drover.adminDir, 'home.kubeconfig')

/** Fetches the kubeconfig. With `through`, the kubeconfig points at that server only. */
export const fetchKubeconfig = async ({ drover, clock }: DemoContext, through?: Host): Promise<void> => {
  const named = through === undefined ? [] : ['--server', through.name]
  writeFileSync(
    demoKubeconfigPath(drover),
    await clock.time('kubeconfig', () => drover.must(['kubeconfig', 'home', ...named])),
    { mode: 0o600 },
  )
}
