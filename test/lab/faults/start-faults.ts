import { ON_AGENT, ON_SERVER, type Fault } from './fault.ts'

const UNIT_DROP_INS = '/etc/systemd/system/$unit.service.d'

const CA = '$data/server/tls/client-ca.crt'
const CONTAINERD_CONFIG = '$data/agent/etc/containerd/config-v3.toml.d/90-mine.toml'
const SERVING_CERT = '$data/server/tls/serving-kube-apiserver.crt'

/** Faults that stop or freeze k3s, or keep it from starting. */
export const START_FAULTS: readonly Fault[] = [
  {
    name: 'k3s-frozen',
    ...ON_SERVER,
    inject: 'systemctl kill --kill-who=main --signal=STOP $unit',
    cause: /frozen/,
    reasons: ['K3sFrozen'],
    undo: 'systemctl kill --kill-who=main --signal=CONT $unit',
  },
  {
    name: 'sqlite-damaged',
    ...ON_SERVER,
    inject: `stop; save $data/server/db; rm -f $data/server/db/state.db-*
      scramble $data/server/db/state.db 1; restart`,
    cause: /damaged|corrupt/,
    reasons: ['DatastoreDamaged'],
    undo: 'stop; restore $data/server/db',
  },
  {
    name: 'config-not-yaml',
    ...ON_SERVER,
    inject: `echo 'node-label: [a=b' >$own_config; restart`,
    cause: /90-mine\.yaml/,
    reasons: ['InvalidConfig'],
    manual: 'rm $own_config',
  },
  {
    name: 'api-port-taken',
    ...ON_SERVER,
    inject: `stop
      systemd-run --quiet --collect --unit=listener /opt/drover/current/node \\
        -e 'require("node:net").createServer((socket) => socket.destroy()).listen(6443)'
      until ss -tlnH 'sport = :6443' | grep -q .; do sleep 0.1; done; restart`,
    cause: /6443/,
    reasons: ['PortInUse'],
    manual: 'systemctl stop listener',
  },
  {
    name: 'k3s-stopped',
    ...ON_AGENT,
    inject: 'stop',
    cause: /stopped/,
    reasons: ['K3sStopped'],
  },
  {
    name: 'unit-drop-in-fails',
    ...ON_SERVER,
    inject: `mkdir -p ${UNIT_DROP_INS}; printf '[Service]\\nExecStartPre=/bin/false\\n' >${UNIT_DROP_INS}/mine.conf; systemctl daemon-reload; restart`,
    cause: /command of its systemd unit/,
    reasons: ['UnitCommandFailing'],
    manual: `rm ${UNIT_DROP_INS}/mine.conf; systemctl daemon-reload`,
  },
  {
    name: 'kubelet-flag-unknown',
    ...ON_AGENT,
    inject: `echo 'kubelet-arg+: [no-such-flag=1]' >$own_config; restart`,
    cause: /no-such-flag/,
    reasons: ['InvalidOption'],
    manual: 'rm $own_config',
    needsRealK3s: true,
  },
  {
    name: 'admission-plugin-unknown',
    ...ON_SERVER,
    inject: `echo 'kube-apiserver-arg+: [enable-admission-plugins=NoSuchPlugin]' >$own_config; restart`,
    cause: /NoSuchPlugin|option of the apiserver/,
    reasons: ['InvalidOption'],
    manual: 'rm $own_config',
    needsRealK3s: true,
  },
  {
    name: 'kubelet-config-invalid',
    ...ON_AGENT,
    inject: `kubelet_config 'imageGCHighThresholdPercent: 200'; restart`,
    cause: /kubelet|imageGCHighThresholdPercent/,
    reasons: ['InvalidOption', 'InvalidConfig'],
    manual: 'rm $own_kubelet_config',
    needsRealK3s: true,
  },
  {
    name: 'containerd-config-invalid',
    ...ON_AGENT,
    inject: `echo '[plugins' >${CONTAINERD_CONFIG}; restart`,
    cause: /containerd/,
    reasons: ['ContainerdFailing'],
    manual: `rm ${CONTAINERD_CONFIG}`,
    needsRealK3s: true,
  },
  {
    name: 'registries-not-yaml',
    ...ON_AGENT,
    inject: `echo 'mirrors: [a' >/etc/rancher/k3s/registries.yaml; restart`,
    cause: /registries\.yaml/,
    reasons: ['InvalidConfig'],
    manual: 'rm /etc/rancher/k3s/registries.yaml',
    needsRealK3s: true,
  },
  {
    name: 'interface-unknown',
    ...ON_AGENT,
    inject: `echo 'flannel-iface: eth9' >$own_config; restart`,
    cause: /interface/,
    reasons: ['InterfaceMissing'],
    manual: 'rm $own_config',
    needsRealK3s: true,
  },
  {
    name: 'data-read-only',
    ...ON_SERVER,
    inject: 'stop; mount --bind $data $data; mount -o remount,bind,ro $data; restart',
    cause: /read-only/,
    reasons: ['DiskReadOnly'],
    // The mount stays, because a running k3s would lose its working directory with it.
    manual: 'mount -o remount,bind,rw $data',
  },
  {
    name: 'data-noexec',
    ...ON_AGENT,
    inject: 'stop; mount --bind $data/data $data/data; mount -o remount,bind,noexec $data/data; restart',
    cause: /noexec/,
    reasons: ['DataNotExecutable'],
    manual: 'umount -l $data/data',
    needsRealK3s: true,
  },
  {
    name: 'ca-file-edited',
    ...ON_SERVER,
    inject: `save ${CA}; cat $data/server/tls/server-ca.crt >>${CA}; restart`,
    cause: /client-ca\.crt/,
    reasons: ['FilesNewerThanDatastore'],
    manual: `rm ${CA}`,
    undo: `restore ${CA}`,
  },
  {
    name: 'certificate-expired',
    ...ON_SERVER,
    inject: `save ${SERVING_CERT}
      openssl x509 -x509toreq -copy_extensions copy -in $saved${SERVING_CERT} -key ${SERVING_CERT.replace('.crt', '.key')} |
      openssl x509 -req -copy_extensions copy -days -1 -out ${SERVING_CERT} \\
        -CA $data/server/tls/server-ca.crt -CAkey $data/server/tls/server-ca.key`,
    cause: /certificate.*expired|expired.*certificate/,
    reasons: ['CertificateExpired'],
    needsRealK3s: true,
  },
  {
    name: 'containerd-frozen',
    ...ON_AGENT,
    inject: `for pid in $(cat /proc/$(systemctl show -p MainPID --value $unit)/task/*/children); do
      if grep -q containerd /proc/$pid/comm; then kill -STOP $pid; echo $pid >/run/frozen.pid; fi; done`,
    cause: /container runtime|containerd/,
    reasons: ['ContainerRuntimeDown'],
    manual: 'restart',
    undo: 'kill -CONT $(cat /run/frozen.pid)',
    needsRealK3s: true,
  },
]
