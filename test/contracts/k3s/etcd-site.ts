import type { Host } from '../../lab/host.ts'
import { k3sUnitText, writeK3sConfigFile } from './install.ts'
import { K3S_TOKEN_SECRETS, type CheckGroup, type BehaviourCheck, type K3sUnderTest } from './site.ts'

/** Three hosts that become k3s servers with etcd, and one that later joins them as an agent. */
export type EtcdTestHosts = {
  readonly subject: K3sUnderTest
  readonly first: Host
  readonly second: Host
  readonly third: Host
  readonly agent: Host
}

/** One behaviour of k3s servers with etcd that Drover relies on. */
export type EtcdCheck = BehaviourCheck<EtcdTestHosts>

/** A group of etcd checks that share their setup. */
export type EtcdCheckGroup = CheckGroup<EtcdTestHosts>

/** Returns the output of `systemctl is-active k3s` on the host. */
export const readK3sActiveState = async (host: Host): Promise<string> =>
  (await host.exec(['systemctl', 'is-active', 'k3s'])).stdout.trim()

/**
 * Configures a server as Drover does, but with custom etcd timing. `extraConfig` selects whether it
 * initializes or joins a cluster.
 */
export async function configureEtcdServer(host: Host, extraConfig: string): Promise<void> {
  const own = [
    'token-file: /etc/rancher/k3s/server-token',
    'agent-token-file: /etc/rancher/k3s/agent-token',
    `node-name: ${host.name}`,
    `node-ip: ${host.address}`,
    `advertise-address: ${host.address}`,
    'flannel-iface: eth0',
    'disable: [traefik, servicelb, metrics-server, local-storage, coredns]',
    'disable-helm-controller: true',
    'etcd-disable-snapshots: true',
    'etcd-arg: [heartbeat-interval=100, election-timeout=1000]',
    extraConfig,
  ]
  await writeK3sConfigFile(host, 'server-token', `${K3S_TOKEN_SECRETS.server}\n`)
  await writeK3sConfigFile(host, 'agent-token', `${K3S_TOKEN_SECRETS.agent}\n`)
  await writeK3sConfigFile(host, 'config.yaml', `${own.join('\n')}\n`)
  await host.writeFile('/etc/systemd/system/k3s.service', k3sUnitText('server'))
  await host.must('systemctl daemon-reload')
}

/** Returns the config line that makes a server join `server`. */
export const joinConfigFor = (server: Host): string => `server: https://${server.address}:6443`
