import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { Site } from '../../test/lab/drover/site.ts'
import type { Host } from '../../test/lab/host.ts'
import { until } from '../../test/lab/until.ts'

const KUBECONFIG = '/etc/rancher/k3s/k3s.yaml'

/** A running availability probe. `times` holds the Unix time in ms of every successful response so far. */
export type RunningProbe = { readonly times: readonly number[]; readonly stop: () => void }

/**
 * Waits until k3s has finished writing its kubeconfig on a server, then copies it to the admin machine and
 * returns the path.
 */
export const fetchAdminKubeconfig = (site: Pick<Site, 'adminDir'>, server: Host): Promise<string> =>
  until(
    `the kubeconfig on ${server.name}`,
    () => {
      const file = join(server.root, KUBECONFIG)
      const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
      if (!text.includes('client-key-data')) return null
      const path = join(site.adminDir, `admin-${server.name}.yaml`)
      writeFileSync(path, text.replaceAll('127.0.0.1', server.address), { mode: 0o600 })
      return path
    },
    { limitMs: 600_000 },
  )

/** Runs a probe program from this folder on the admin machine. Each line that it prints is a Unix time in ms. */
const start = (site: Pick<Site, 'lab'>, program: string, args: readonly string[]): RunningProbe => {
  const path = fileURLToPath(new URL(program, import.meta.url))
  const child = site.lab.admin.spawn([process.execPath, path, ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const times: number[] = []
  if (child.stdout !== null)
    createInterface({ input: child.stdout }).on('line', (line) => void times.push(Number(line)))
  return { times, stop: () => void child.kill('SIGKILL') }
}

/** Polls one server's Kubernetes API from the admin machine every 100 ms until stopped. */
export const startApiProbe = (
  site: Pick<Site, 'lab'>,
  through: Pick<Host, 'address'>,
  { kubeconfig, mode }: { readonly kubeconfig: string; readonly mode: 'read' | 'write' },
): RunningProbe => start(site, 'probe.ts', [`https://${through.address}:6443`, kubeconfig, mode])
