import { readFileSync } from 'node:fs'
import { createHash, randomBytes } from 'node:crypto'
import type { Site } from '../test/lab/drover/site.ts'
import type { Host } from '../test/lab/host.ts'

/** Inputs of the manual install script: the k3s binary's URL and checksum, and a cluster token. */
type ManualInstallInputs = { readonly url: string; readonly sha256: string; readonly token: string }

/** A host that the manual script installs, with its k3s role and the contents of its config.yaml. */
export type ManualNode = { readonly host: Host; readonly role: 'server' | 'agent'; readonly config: string }

/** Returns the URL and checksum of the k3s binary in the coordinator's cache, and a new token. */
export const prepareManualInstall = ({ k3s, url }: Pick<Site, 'k3s' | 'url'>): ManualInstallInputs => {
  const sha256 = createHash('sha256').update(readFileSync(k3s.path)).digest('hex')
  return { url: `${url}/artifacts/sha256/${sha256}`, sha256, token: randomBytes(16).toString('hex') }
}

const unit = (role: ManualNode['role']): string => (role === 'server' ? 'k3s' : 'k3s-agent')

/** Shell commands that download k3s and verify its checksum before installing it. */
const install = ({ url, sha256 }: ManualInstallInputs): string => `
if command -v curl >/dev/null; then curl -fsSLk -o /usr/local/bin/k3s.new '${url}'
else wget -q --no-check-certificate -O /usr/local/bin/k3s.new '${url}'; fi
echo '${sha256}  /usr/local/bin/k3s.new' | sha256sum -c --quiet
chmod 755 /usr/local/bin/k3s.new
mv /usr/local/bin/k3s.new /usr/local/bin/k3s
for name in kubectl crictl ctr; do ln -sf k3s /usr/local/bin/$name; done
`

const configure = ({ role, config }: ManualNode, { token }: ManualInstallInputs): string => `
mkdir -p /etc/rancher/k3s
umask 077
printf '%s\\n' '${token}' > /etc/rancher/k3s/token
cat > /etc/rancher/k3s/config.yaml <<'END'
${config.trimEnd()}
END
umask 022
cat > /etc/systemd/system/${unit(role)}.service <<'END'
[Unit]
Description=Lightweight Kubernetes
Wants=network-online.target
After=network-online.target
[Service]
Type=notify
ExecStartPre=-/sbin/modprobe br_netfilter
ExecStartPre=-/sbin/modprobe overlay
ExecStart=/usr/local/bin/k3s ${role}
KillMode=process
Delegate=yes
LimitNOFILE=1048576
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
TimeoutStartSec=0
Restart=always
RestartSec=5s
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
systemctl enable -q ${unit(role)}
systemctl start --no-block ${unit(role)}
`

/** Shell commands for a server that wait until a Node is Ready. They tolerate an API that isn't up yet. */
const awaitReady = (node: string): string => `
until k3s kubectl get node '${node}' --no-headers 2>/dev/null | grep -qw Ready; do sleep 0.2; done
`

/**
 * Migrates a server from SQLite to etcd: stops k3s, copies its data and starts it with the new config.
 * Resolves when its Node is Ready.
 */
export const migrateToEtcdManually = async (server: ManualNode): Promise<void> => {
  await server.host.must(
    `
systemctl stop k3s
cp -a /var/lib/rancher/k3s/server /var/lib/rancher/k3s/server.before
cat > /etc/rancher/k3s/config.yaml <<'END'
${server.config.trimEnd()}
END
systemctl start --no-block k3s
until [ -d /var/lib/rancher/k3s/server/db/etcd/member/wal ]; do sleep 0.1; done
${awaitReady(server.host.name)}`,
    { timeoutMs: 600_000 },
  )
}

/** Joins hosts to a running server one at a time. Resolves when all Nodes are Ready. */
export const joinNodesManually = async (
  server: ManualNode,
  nodes: readonly ManualNode[],
  prepared: ManualInstallInputs,
): Promise<void> => {
  for (const node of nodes) {
    await node.host.must(`${install(prepared)}${configure(node, prepared)}`, { timeoutMs: 600_000 })
    await server.host.must(awaitReady(node.host.name), { timeoutMs: 600_000 })
  }
}

/**
 * Installs a cluster the way a script over SSH would: the first server, then the other hosts one at a time.
 * Resolves when all Nodes are Ready.
 */
export const installClusterManually = (
  nodes: readonly [ManualNode, ...ManualNode[]],
  prepared: ManualInstallInputs,
): Promise<void> => joinNodesManually(nodes[0], nodes, prepared)
