import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { LabHostState, PluggedNic } from './lab-state.ts'
import { stripPrefixLength, withLastAddressPart } from './network.ts'

/** The requested setup of a lab host. The lab adds only what `hostExtras` lists. */
export interface LabHostRequirements {
  readonly state: LabHostState
  /** The lab router's address on the host's first network, or null for no default route. */
  readonly gateway: string | null
  readonly node: boolean
  readonly k3sReal: boolean
  readonly images: boolean
}

/** A file that the lab writes into a host. `path` is absolute within the host. */
export interface ExtraFile {
  readonly path: string
  readonly text: string
  readonly mode?: number
}

/** A lab-only addition to a host's base image, with the reason for it. Drover itself never adds these. */
export interface HostExtra {
  readonly what: string
  readonly why: string
  readonly when: 'always' | 'node' | 'k3sReal' | 'images'
  /** True if a guest doesn't need it. */
  readonly onlyContainers?: true
  readonly files?: (needs: LabHostRequirements) => ExtraFile[]
  /** Symlinks to create, as a map from the path in the host to the target. */
  readonly links?: Readonly<Record<string, string>>
  /**
   * Directories on this machine to copy into the host. Each is named by an environment variable and skipped
   * if that is unset.
   */
  readonly copies?: readonly { readonly folderNamedBy: string; readonly to: string }[]
  /**
   * Commands to run in the host's filesystem before its first boot. A command is skipped if the file that it
   * `makes` exists, as it does on a cloned host.
   */
  readonly commands?: readonly { readonly makes: string; readonly argv: readonly string[] }[]
  /**
   * Bind mounts from this machine into the host. `folder` is a per-host directory on a real filesystem, and
   * `etcd` is the binary that is built with the image.
   */
  readonly binds?: readonly { readonly at: string; readonly of: 'folder' | 'node' | 'libatomic' | 'etcd' }[]
}

/**
 * The directory whose files are copied into real k3s's data directory before every start. They are kept here
 * because uninstalling k3s deletes its data directory.
 */
export const K3S_PRELOAD_FOLDER = '/usr/lib/drover-lab/k3s'

const startUnit = `[Service]
ExecStartPre=/bin/sh -c 'mkdir -p /var/lib/rancher/k3s && cp -rn ${K3S_PRELOAD_FOLDER}/. /var/lib/rancher/k3s'
`

/** k3s's packaged manifests, by the archive that their pods need. */
const MANIFESTS_BY_ARCHIVE = {
  'coredns.tar': ['coredns'],
  'local-path-provisioner.tar': ['local-storage'],
  'metrics-server.tar': ['metrics-server/metrics-server-deployment', 'metrics-server/metrics-apiservice'],
  'traefik.tar': ['traefik'],
}

const skipManifestsUnit = (): string => {
  const folder = '/var/lib/rancher/k3s/server/manifests'
  const lines = Object.entries(MANIFESTS_BY_ARCHIVE)
    .filter(([archive]) => !existsSync(join(process.env['K3S_IMAGES'] ?? '', archive)))
    .flatMap(([, manifests]) => manifests)
    .map((name) => `ExecStartPre=-/usr/bin/install -D -m 600 /dev/null ${folder}/${name}.yaml.skip\n`)
  return `[Service]\n${lines.join('')}`
}

const kubeletDropIns = '/var/lib/rancher/k3s/agent/etc/kubelet.conf.d'

const cgroupV1Unit = `[Service]
ExecStartPre=-/bin/sh -c 'mkdir -p ${kubeletDropIns} && printf "%%s\\n" "apiVersion: kubelet.config.k8s.io/v1beta1" "kind: KubeletConfiguration" "failCgroupV1: false" >${kubeletDropIns}/50-lab.conf'
`

const sshKey = '/etc/ssh/ssh_host_ed25519_key'

const prepareUnit = `[Unit]
Description=What a lab host lacks of a real one
DefaultDependencies=no
Before=sysinit.target systemd-journald.service systemd-networkd.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'for tree in /sys/fs/cgroup/*/; do mount -o remount,bind,rw "$tree" || :; done'
ExecStart=/bin/sh -c 'mount -o remount,bind,ro /sys && mount --make-rshared /'
`

/** Everything that the lab adds to a host, in the order it is applied. */
export const hostExtras: readonly HostExtra[] = [
  {
    what: 'name and machine-id',
    why: 'hosts stand on one image and each needs an identity of its own; a copied machine-id is asked for, to test clones',
    when: 'always',
    files: ({ state }) => [
      { path: '/etc/hostname', text: `${state.name}\n` },
      { path: '/etc/hosts', text: `127.0.0.1\tlocalhost\n127.0.1.1\t${state.name}\n` },
      { path: '/etc/machine-id', text: `${state.machineId}\n`, mode: 0o444 },
    ],
  },
  {
    what: 'addresses by systemd-networkd or NetworkManager, kept while a cable is out',
    why: 'an installer of Debian would have configured them; Debian keeps them without a carrier',
    when: 'always',
    files: ({ state, gateway }) =>
      state.nics.map((nic, place) =>
        (state.guest?.networkManager === true ? connectionFile : networkFile)(
          nic,
          place === 0 ? gateway : null,
        ),
      ),
  },
  {
    what: 'SSH host keys',
    why: 'the image has none, as they must not be the same on all hosts',
    when: 'always',
    onlyContainers: true,
    commands: [{ makes: sshKey, argv: ['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', sshKey] }],
  },
  {
    what: 'lab-prepare.service',
    why:
      'nspawn mounts the cgroup v1 controllers read-only and kubelet makes groups in them; containers need shared mounts; ' +
      'a writable /sys makes networkd wait for a udev that no container runs',
    when: 'always',
    onlyContainers: true,
    files: () => [{ path: '/etc/systemd/system/lab-prepare.service', text: prepareUnit }],
    links: { '/etc/systemd/system/sysinit.target.wants/lab-prepare.service': '../lab-prepare.service' },
  },
  {
    what: 'no start limit for k3s and k3s-agent',
    why: 'systemd refuses a sixth start within ten seconds, which tests reach on a fast machine and not on a slow one',
    when: 'always',
    onlyContainers: true,
    files: () =>
      ['k3s', 'k3s-agent'].map((unit) => ({
        path: `/usr/lib/systemd/system/${unit}.service.d/40-lab.conf`,
        text: '[Unit]\nStartLimitIntervalSec=0\n',
      })),
  },
  {
    what: '/var/lib/rancher on a real folder',
    why: 'the host stands on an overlay, and containerd cannot stack its own overlays on one',
    when: 'always',
    onlyContainers: true,
    binds: [{ at: '/var/lib/rancher', of: 'folder' }],
  },
  {
    what: '/usr/lib/drover-lab/node and etcd',
    why: 'run the stand-in for k3s, which is a script and has no etcd in it; Drover never uses them',
    when: 'node',
    binds: [
      { at: '/usr/lib/drover-lab/node', of: 'node' },
      { at: '/usr/lib/drover-lab/libatomic.so.1', of: 'libatomic' },
      { at: '/usr/lib/drover-lab/etcd', of: 'etcd' },
    ],
  },
  {
    what: 'k3s.service.d and k3s-agent.service.d',
    why: 'what follows lies in the data folder of k3s, which goes with an uninstall: it is put there before each start',
    when: 'k3sReal',
    files: () =>
      ['k3s', 'k3s-agent'].map((unit) => ({
        path: `/etc/systemd/system/${unit}.service.d/50-lab.conf`,
        text: startUnit,
      })),
  },
  {
    what: "a resolv.conf that names the lab's router",
    why: 'without a name server, k3s makes CoreDNS forward to a public one',
    when: 'k3sReal',
    onlyContainers: true,
    files: ({ state, gateway }) => {
      const router = gateway ?? withLastAddressPart(state.nics[0]?.address ?? '', 1)
      return [{ path: '/etc/resolv.conf', text: `nameserver ${stripPrefixLength(router)}\n` }]
    },
  },
  {
    what: 'containerd: restrict_oom_score_adj',
    why: "test machines lack CAP_SYS_RESOURCE, and runc ends with `can't get final child's PID from pipe: EOF` there",
    when: 'k3sReal',
    onlyContainers: true,
    files: () => [
      {
        path: `${K3S_PRELOAD_FOLDER}/agent/etc/containerd/config-v3.toml.d/50-lab.toml`,
        text: "[plugins.'io.containerd.cri.v1.runtime']\n  restrict_oom_score_adj = true\n",
      },
    ],
  },
  {
    what: 'kubelet: failCgroupV1: false',
    why:
      'test machines have cgroup v1, at which kubelet stops since Kubernetes 1.35; a drop-in of the kubelet, ' +
      'as /etc/rancher/k3s/config.yaml.d is where Drover writes. The service writes it, so that the host check ' +
      'finds the setting also before an install',
    when: 'always',
    onlyContainers: true,
    files: () =>
      ['k3s', 'k3s-agent'].map((unit) => ({
        path: `/usr/lib/systemd/system/${unit}.service.d/45-lab-cgroup-v1.conf`,
        text: cgroupV1Unit,
      })),
  },
  {
    what: 'image archives of the folder that K3S_IMAGES names',
    why: 'most labs have no registry, and without the pause image no pod starts',
    when: 'images',
    copies: [{ folderNamedBy: 'K3S_IMAGES', to: `${K3S_PRELOAD_FOLDER}/agent/images` }],
  },
  {
    what: "a .skip file for each of k3s's components whose archive K3S_IMAGES lacks",
    why: "Drover's commands fail while a component can't pull its image",
    when: 'images',
    files: () => [
      { path: '/usr/lib/systemd/system/k3s.service.d/55-lab-skip.conf', text: skipManifestsUnit() },
    ],
  },
]

/** Selects the additions that apply to a host. */
export function hostExtrasFor(needs: LabHostRequirements): HostExtra[] {
  return hostExtras
    .filter(({ onlyContainers }) => onlyContainers !== true || needs.state.guest === undefined)
    .filter(({ when }) => when === 'always' || needs[when])
}

function networkFile(nic: PluggedNic, gateway: string | null): ExtraFile {
  const route =
    gateway === null ? [] : ['Gateway', 'DNS'].map((key) => `${key}=${stripPrefixLength(gateway)}`)
  const lines = ['[Match]', `Name=${nic.name}`, '', '[Network]', `Address=${nic.address}`, ...route]
  return {
    path: join('/etc/systemd/network', `10-${nic.name}.network`),
    text: `${[...lines, 'ConfigureWithoutCarrier=yes', 'IgnoreCarrierLoss=yes'].join('\n')}\n`,
  }
}

function connectionFile(nic: PluggedNic, gateway: string | null): ExtraFile {
  const route =
    gateway === null ? [] : ['gateway', 'dns'].map((key) => `${key}=${stripPrefixLength(gateway)}\n`)
  const connection = `[connection]\nid=${nic.name}\ntype=ethernet\ninterface-name=${nic.name}\n`
  return {
    path: `/etc/NetworkManager/system-connections/${nic.name}.nmconnection`,
    text: `${connection}[ipv4]\nmethod=manual\naddress1=${nic.address}\n${route.join('')}[ipv6]\nmethod=link-local\n`,
    mode: 0o600,
  }
}
