import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { runOrThrow } from '../command.ts'
import type { Host } from '../host.ts'
import type { K3sBinary } from './k3s-binary.ts'

const CA_BUNDLE = '/etc/ssl/certs/ca-certificates.crt'
const BASE_SPEC = '/usr/lib/drover-lab/container-spec.json'
const DROP_IN = '/usr/lib/drover-lab/k3s/agent/etc/containerd/config-v3.toml.d/60-lab-ca.toml'

type ContainerSpec = { mounts: object[]; process: { rlimits?: unknown; noNewPrivileges?: boolean } }

const readDefaultSpec = async (k3s: K3sBinary): Promise<ContainerSpec> => {
  const dataDir = mkdtempSync(join(tmpdir(), 'drover-ctr-'))
  try {
    const argv = ['env', `K3S_DATA_DIR=${dataDir}`, k3s.path, 'ctr', 'oci', 'spec']
    return JSON.parse(await runOrThrow(argv)) as ContainerSpec
  } finally {
    rmSync(dataDir, { recursive: true })
  }
}

/**
 * Gives every container of a real k3s its host's CA bundle, so that unchanged images trust the lab's
 * Internet. Call it before k3s starts.
 */
export const shareCaBundleWithPods = async (k3s: K3sBinary, hosts: readonly Host[]): Promise<void> => {
  const spec = await readDefaultSpec(k3s)
  // Without a base spec, containerd sets neither of these for a pod.
  delete spec.process.rlimits
  delete spec.process.noNewPrivileges
  spec.mounts.push({ destination: CA_BUNDLE, source: CA_BUNDLE, type: 'bind', options: ['bind', 'ro'] })
  for (const host of hosts) {
    await host.writeFile(BASE_SPEC, JSON.stringify(spec))
    await host.writeFile(
      DROP_IN,
      `[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc]\n  base_runtime_spec = "${BASE_SPEC}"\n`,
    )
  }
}
