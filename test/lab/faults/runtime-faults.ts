import { K3S_LAYOUT } from '@drover/protocol'
import type { Site } from '../drover/site.ts'
import { ON_SERVER, type Fault } from './fault.ts'

/** Below k3s's data directory. */
export const BROKEN_RUNTIME_CONFIG = 'agent/etc/containerd/config-v3.toml.d/90-broken-runtime.toml'

/** Returns a script after which the next containerd to start from `data` can't create any container. */
export const breakRuntime = (data: string): string => `
cat >/usr/local/bin/broken-runc <<'END'
#!/bin/sh
case " $* " in *" create "*) exit 1 ;; esac
exec runc "$@"
END
chmod 755 /usr/local/bin/broken-runc
mkdir -p "$(dirname ${data}/${BROKEN_RUNTIME_CONFIG})"
cat >${data}/${BROKEN_RUNTIME_CONFIG} <<'END'
[plugins.'io.containerd.cri.v1.runtime'.containerd.runtimes.runc.options]
  BinaryName = "/usr/local/bin/broken-runc"
END
`

const REGISTRY_ADDRESS = '127.0.0.1:5999'
const REGISTRIES = 'agent/etc/containerd/certs.d'

/**
 * Returns a script that sends the host's pulls from `registry` to a mock on its own loopback address, which
 * answers 403. containerd reads `hosts.toml` for each pull.
 */
export const refusePulls = (data: string, registry: string): string => `
cat >/usr/local/bin/refuse-request <<'END'
#!/bin/sh
sed -un '/^.$/q'
printf 'HTTP/1.1 403 Forbidden\\r\\nContent-Length: 0\\r\\nConnection: close\\r\\n\\r\\n'
END
chmod 755 /usr/local/bin/refuse-request
systemd-run -q --collect --unit=refusing-registry \\
  systemd-socket-activate --listen ${REGISTRY_ADDRESS} --accept --inetd /usr/local/bin/refuse-request
mkdir -p ${data}/${REGISTRIES}/${registry}
printf 'server = "http://${REGISTRY_ADDRESS}"\\n[host]\\n' >${data}/${REGISTRIES}/${registry}/hosts.toml
`

const DATA = K3S_LAYOUT.data
const REGISTRY = 'registry.invalid'
const IN_SYSTEM = `${K3S_LAYOUT.binary} kubectl -n kube-system`

const onEveryHost = ({ lab }: Site, script: string): Promise<unknown> =>
  Promise.all(lab.hosts().map((host) => host.must(script)))

/** Faults that keep new pods from starting, while the running ones go on. */
export const RUNTIME_FAULTS: readonly Fault[] = [
  {
    name: 'sandbox-fails',
    ...ON_SERVER,
    // CoreDNS has a replica for each Node, so one of the new pods comes to this host.
    inject: `${breakRuntime('$data')}systemctl restart $unit
until kubectl -n kube-system delete pod -l k8s-app=kube-dns --wait=false; do sleep 1; done`,
    cause: /coredns.*FailedCreatePodSandBox/,
    reasons: ['PodSandboxFailing'],
    manual: `rm $data/${BROKEN_RUNTIME_CONFIG}; restart`,
    limitMs: 420_000,
    needsRealK3s: true,
  },
  {
    name: 'registry-refuses',
    ...ON_SERVER,
    inject: async (host, site) => {
      // The new pod may come to any host.
      await onEveryHost(site, refusePulls(DATA, REGISTRY))
      await host.must(`${IN_SYSTEM} set image deployment/coredns coredns=${REGISTRY}/coredns:1`)
    },
    cause: /coredns.*image/,
    reasons: ['ImagePullFailing'],
    manual: async (host, site) => {
      await onEveryHost(site, `systemctl stop refusing-registry; rm -r ${DATA}/${REGISTRIES}/${REGISTRY}`)
      await host.must(`${IN_SYSTEM} rollout undo deployment/coredns`)
    },
    needsRealK3s: true,
  },
]
