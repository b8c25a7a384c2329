/** The host 10.0.0.N gives its pods 10.42.N.0/24, and routes the other hosts' subnets to them. */
const scriptFor = (hosts: readonly string[]): string => `set -e
own=\${HOST_IP##*.}
for plugin in bridge host-local loopback; do
  busybox ln -sf /var/lib/rancher/k3s/data/current/bin/cni /host/bin/$plugin
done
for ip in ${hosts.join(' ')}; do
  [ "$ip" = "$HOST_IP" ] || busybox ip route replace "10.42.\${ip##*.}.0/24" via "$ip"
done
echo '{"cniVersion":"1.0.0","name":"lab","plugins":[{"type":"bridge","bridge":"cni0","isDefaultGateway":true,
  "ipam":{"type":"host-local","subnet":"10.42.'$own'.0/24"}}]}' >/host/conf/10-lab.conflist
exec busybox sleep 86400
`

const FOLDERS = { bin: '/opt/cni/bin', conf: '/etc/cni/net.d' }

/** A minimal real CNI without a tunnel: a DaemonSet that sets up the bridge and host-local plugins of k3s. */
export const bridgeCniManifest = (hosts: readonly string[]): string =>
  JSON.stringify({
    apiVersion: 'apps/v1',
    kind: 'DaemonSet',
    metadata: { name: 'bridge', namespace: 'kube-system' },
    spec: {
      selector: { matchLabels: { app: 'bridge' } },
      template: {
        metadata: { labels: { app: 'bridge' } },
        spec: {
          hostNetwork: true,
          terminationGracePeriodSeconds: 0,
          tolerations: [{ operator: 'Exists' }],
          containers: [
            {
              name: 'set-up',
              image: 'docker.io/library/busybox:lab',
              imagePullPolicy: 'Never',
              command: ['sh', '-c', scriptFor(hosts)],
              env: [{ name: 'HOST_IP', valueFrom: { fieldRef: { fieldPath: 'status.hostIP' } } }],
              securityContext: { capabilities: { add: ['NET_ADMIN'] } },
              volumeMounts: Object.keys(FOLDERS).map((name) => ({ name, mountPath: `/host/${name}` })),
            },
          ],
          volumes: Object.entries(FOLDERS).map(([name, path]) => ({
            name,
            hostPath: { path, type: 'DirectoryOrCreate' },
          })),
        },
      },
    },
  })
