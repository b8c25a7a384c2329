import { readdirSync, readFileSync } from 'node:fs'
import type { Host } from '../../lab/host.ts'
import { K3S_TOKEN_SECRETS, type K3sTestHosts, type K3sUnderTest } from './site.ts'

const DISABLED_COMPONENTS =
  'disable: [traefik, servicelb, metrics-server, local-storage, coredns]\ndisable-helm-controller: true\n'

/** Returns a systemd unit modelled on the upstream k3s unit. */
export const k3sUnitText = (command: string): string => `[Unit]
Description=Lightweight Kubernetes
Documentation=https://k3s.io
Wants=network-online.target
After=network-online.target

[Install]
WantedBy=multi-user.target

[Service]
Type=notify
EnvironmentFile=-/etc/default/%N
EnvironmentFile=-/etc/sysconfig/%N
KillMode=process
Delegate=yes
User=root
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
TimeoutStartSec=0
Restart=always
RestartSec=5s
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=/usr/local/bin/k3s ${command}
`

/** Installs the k3s binary, its symlinks and the container images on a host. */
export async function installK3sBinary(subject: K3sUnderTest, host: Host): Promise<void> {
  await host.writeFile('/usr/local/bin/k3s', readFileSync(subject.binary), 0o755)
  await host.must('ln -sf k3s /usr/local/bin/kubectl')
  const images = subject.images === undefined ? [] : readdirSync(subject.images)
  for (const name of images)
    await host.writeFile(
      `/var/lib/rancher/k3s/agent/images/${name}`,
      readFileSync(`${subject.images}/${name}`),
    )
}

/** Writes one file of `/etc/rancher/k3s`. */
export const writeK3sConfigFile = (host: Host, name: string, text: string): Promise<void> =>
  host.writeFile(`/etc/rancher/k3s/${name}`, text, 0o600)

/** Writes the server's config file, two drop-ins, and a file that k3s must not read as a drop-in. */
export async function configureServer(site: K3sTestHosts): Promise<void> {
  const { server } = site
  const own = [
    'token-file: /etc/rancher/k3s/server-token',
    'agent-token-file: /etc/rancher/k3s/agent-token',
    'node-name: not-this-one',
    `node-ip: ${server.address}`,
    `advertise-address: ${server.address}`,
    'flannel-iface: eth0',
    'tls-san: [k3s.example]',
    'node-label: [from-file=1, both=file]',
    'nosuchkey: 1',
  ]
  await writeK3sConfigFile(server, 'server-token', `${K3S_TOKEN_SECRETS.server}\n`)
  await writeK3sConfigFile(server, 'agent-token', `${K3S_TOKEN_SECRETS.agent}\n`)
  await writeK3sConfigFile(server, 'config.yaml', `${own.join('\n')}\n${DISABLED_COMPONENTS}`)
  await writeK3sConfigFile(
    server,
    'config.yaml.d/20-more.yaml',
    'node-label+: [from-drop-in=2]\nnode-name: nor-this-one\n',
  )
  await writeK3sConfigFile(server, 'config.yaml.d/30-last.yaml', `node-name: ${server.name}\n`)
  await writeK3sConfigFile(server, 'config.yaml.d/40-not-yaml.txt', 'node-name: never\n')
  await server.writeFile('/etc/systemd/system/k3s.service', k3sUnitText('server'))
}

/** Writes the agent's token, config file and systemd unit. */
export async function configureAgent(site: K3sTestHosts, extraConfig = ''): Promise<void> {
  const { agent, server } = site
  const own = [
    'token-file: /etc/rancher/k3s/agent-token',
    `server: https://${server.address}:6443`,
    `node-ip: ${agent.address}`,
    'flannel-iface: eth0',
    'node-label: [tier=web, gpu=true]',
    'node-taint: ["dedicated=web:NoSchedule"]',
  ]
  await writeK3sConfigFile(agent, 'agent-token', `${K3S_TOKEN_SECRETS.agent}\n`)
  await writeK3sConfigFile(agent, 'config.yaml', `${own.join('\n')}\n${extraConfig}`)
  await agent.writeFile('/etc/systemd/system/k3s-agent.service', k3sUnitText('agent'))
}

const POD = `apiVersion: v1
kind: Pod
metadata: { name: sleeper, namespace: kube-system }
spec:
  hostNetwork: true
  terminationGracePeriodSeconds: 1
  containers:
    - { name: sleeper, image: "docker.io/library/busybox:lab", imagePullPolicy: Never, command: ["/bin/busybox", "sleep", "100000"] }
`

/** Writes a static pod, which the kubelet runs without the API server. */
export const writeStaticPod = (host: Host): Promise<void> =>
  host.writeFile('/var/lib/rancher/k3s/agent/pod-manifests/sleeper.yaml', POD, 0o600)

/** Returns the minimal config for a standalone server. */
export const standaloneServerConfig = (host: Host): string =>
  `node-ip: ${host.address}\nflannel-iface: eth0\n${DISABLED_COMPONENTS}`
