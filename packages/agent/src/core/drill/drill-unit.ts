import { DROVER_LAYOUT, ETCD_PORTS, LOCAL_API_URL, type Snapshot } from '@drover/protocol'
import { MIB } from '../disk-space.ts'
import type { K3sFlag } from '../k3s/settings/flags.ts'
import { CURL_AS_FUNCTION } from '../linux/curl-script.ts'
import { type UnitProperty, YIELD_TO_K3S } from '../linux/unit-properties.ts'

export const DRILL_UNIT = 'drover-drill'

const FOLDER = `${DROVER_LAYOUT.state}/drill`
const K3S_DATA_FOLDER = `${FOLDER}/k3s`

/** A drill's files. All that is secret or large is in `data`, which the unit deletes when it stops. */
export const DRILL_LAYOUT = {
  folder: FOLDER,
  script: `${FOLDER}/run.sh`,
  stopScript: `${FOLDER}/stop.sh`,
  /** The name of the stage that the script has reached. */
  stage: `${FOLDER}/stage`,
  /** etcd's count of keys at the snapshot's revision, and at the current one. */
  countThen: `${FOLDER}/count-then`,
  countNow: `${FOLDER}/count-now`,
  /** The end of the log, and systemd's reason for the stop. Both are written when the unit stops. */
  log: `${FOLDER}/log`,
  stopReason: `${FOLDER}/stop-reason`,
  data: K3S_DATA_FOLDER,
  binary: `${K3S_DATA_FOLDER}/k3s`,
  config: `${K3S_DATA_FOLDER}/config.yaml`,
  token: `${K3S_DATA_FOLDER}/drill-token`,
  sqlite: `${K3S_DATA_FOLDER}/server/db/state.db`,
  etcd: `${K3S_DATA_FOLDER}/etcd.db`,
  /** A path to get from the API, and the body of the response followed by its status. */
  request: `${K3S_DATA_FOLDER}/request`,
  response: `${K3S_DATA_FOLDER}/response`,
} as const

type Size = Pick<Snapshot, 'bytes'>

/** The drill's memory limit, which the host must have available. */
export const drillMemoryBytes = ({ bytes }: Size): number => 640 * MIB + 2 * bytes

/**
 * The disk space that a drill needs: for the k3s binary and its unpacked files, the snapshot, the restored
 * datastore and etcd's log.
 */
export const drillDiskBytes = ({ bytes }: Size): number => 1024 * MIB + 3 * bytes

/** How long k3s gets: five minutes, and a second for each MiB, but less than the step's timeout. */
export const drillSeconds = ({ bytes }: Size): number => Math.min(2400, 300 + Math.ceil(bytes / MIB))

/**
 * The unit has no network, and can write only to the drill's folder. Empty file systems hide the live k3s's
 * configuration, data and sockets, and Drover's keys. `liveFolders` are the real paths of other data
 * folders.
 */
export const drillUnitProperties = (
  snapshot: Size,
  liveFolders: readonly string[] = [],
): readonly UnitProperty[] => [
  'PrivateNetwork=yes',
  'ProtectSystem=strict',
  'TemporaryFileSystem=/etc/rancher /run /tmp /var',
  ...liveFolders.map((folder) => `InaccessiblePaths=-${folder}` as const),
  `BindPaths=${FOLDER}`,
  'ProtectHome=yes',
  'PrivateDevices=yes',
  'ProtectKernelTunables=yes',
  'ProtectKernelModules=yes',
  'ProtectControlGroups=yes',
  'NoNewPrivileges=yes',
  'CapabilityBoundingSet=CAP_NET_ADMIN',
  `MemoryMax=${String(drillMemoryBytes(snapshot))}`,
  // Go collects garbage by this limit, not by that of the cgroup.
  `Environment=GOMEMLIMIT=${String(Math.floor(drillMemoryBytes(snapshot) * 0.6))}`,
  'OOMScoreAdjust=1000',
  'OOMPolicy=stop',
  'Nice=10',
  YIELD_TO_K3S,
  'IOWeight=20',
  'IOSchedulingPriority=7',
  'UMask=0077',
  'LimitCORE=0',
  `RuntimeMaxSec=${String(drillSeconds(snapshot))}`,
  'KillMode=mixed',
  `ExecStopPost=/bin/sh ${DRILL_LAYOUT.stopScript}`,
]

/** The settings of the live server that the data in a snapshot depends on. */
const INHERITED_FLAGS: ReadonlySet<string> = new Set([
  'cluster-cidr',
  'service-cidr',
  'cluster-dns',
  'cluster-domain',
  'secrets-encryption',
  'secrets-encryption-provider',
])

/** Addresses that are reserved for documentation. */
const ADDRESSES = { 4: '192.0.2.1', 6: '2001:db8::1' } as const

/** k3s needs one node address for each IP family of its pod and service CIDRs, in the same order as the CIDRs. */
const nodeAddressesOf = (live: readonly K3sFlag[]): readonly string[] => {
  const networks = live
    .filter(([name]) => name === 'cluster-cidr' || name === 'service-cidr')
    .flatMap(([, value]) => value.split(','))
  const addresses = new Set(networks.map((cidr) => ADDRESSES[cidr.includes(':') ? 6 : 4]))
  return addresses.size === 0 ? [ADDRESSES[4]] : [...addresses]
}

/**
 * Renders k3s's config: an API server and its datastore, without the controllers that would change objects.
 * `live` are the flags of the host's own server.
 */
export const renderDrillConfig = (live: readonly K3sFlag[]): string => {
  const addresses = nodeAddressesOf(live)
  const inherited = [...INHERITED_FLAGS].flatMap((name): [string, unknown][] => {
    const values = live.filter(([one]) => one === name).map(([, value]) => value)
    if (values.length === 0) return []
    return [[name, name.startsWith('secrets-') ? values.at(-1) : values.join(',')]]
  })
  const config = {
    ...Object.fromEntries(inherited),
    'data-dir': K3S_DATA_FOLDER,
    'token-file': DRILL_LAYOUT.token,
    'node-name': DRILL_UNIT,
    'node-ip': addresses.join(','),
    'advertise-address': addresses[0],
    'egress-selector-mode': 'disabled',
    'disable-agent': true,
    'disable-scheduler': true,
    'disable-controller-manager': true,
    'disable-cloud-controller': true,
    'disable-helm-controller': true,
    'disable-kube-proxy': true,
    'disable-network-policy': true,
    'etcd-disable-snapshots': true,
    'etcd-arg': [`quota-backend-bytes=${String(8192 * MIB)}`],
    // The cache would hold every object in memory. Webhooks can't be reached, and would block k3s's own writes.
    'kube-apiserver-arg': [
      'watch-cache=false',
      'disable-admission-plugins=MutatingAdmissionWebhook,ValidatingAdmissionWebhook',
    ],
  }
  return Object.entries(config)
    .map(([name, value]) => `${name}: ${JSON.stringify(value)}\n`)
    .join('')
}

/** `/registry/` and the first key after that prefix, in base64. */
const OBJECT_RANGE = '"key":"L3JlZ2lzdHJ5Lw==","range_end":"L3JlZ2lzdHJ5MA==","count_only":true'

/**
 * Restores etcd from the snapshot. `--cluster-reset` drops the agent token from `passwd`, and k3s refuses a
 * changed `passwd` that is newer than the datastore, so the script deletes the file.
 */
const RESTORE_ETCD = `stage restore
cp ${DRILL_LAYOUT.token} server/token
./k3s server --config ${DRILL_LAYOUT.config} --cluster-reset --cluster-reset-restore-path=${DRILL_LAYOUT.etcd}
rm ${DRILL_LAYOUT.etcd}
rm -f server/cred/passwd`

const countInEtcd = ({ etcd }: Pick<Snapshot, 'etcd'>): string => `stage count
count() {
  ask server/tls/etcd/client \\
    --data '{${OBJECT_RANGE},"revision":"'"$1"'"}' https://127.0.0.1:${String(ETCD_PORTS.gateway)}/v3/kv/range
}
count ${String(etcd?.revision.before ?? 0)} >${DRILL_LAYOUT.countThen} || true
count 0 >${DRILL_LAYOUT.countNow}`

/** Secrets aren't written to a file. It reads several, because k3s has just written one or two itself. */
const verify = (snapshot: Pick<Snapshot, 'datastore' | 'etcd'>): string =>
  `${snapshot.datastore === 'etcd' ? countInEtcd(snapshot) : ''}
stage secret
api '/api/v1/secrets?limit=20' | grep -c '"data"' >/dev/null
stage done`

const SERVE = `stage done
while kill -0 $!; do
  [ -e request ] || { sleep 0.02; continue; }
  path=$(cat request)
  rm request
  curl_as server/tls/client-admin --no-fail --max-time 60 --write-out '%{http_code}' "${LOCAL_API_URL}$path" | cat >response.new
  mv response.new response
done`

/** Once k3s is up, the script checks its data and ends, or serves requests until it is stopped. */
export type DrillTask = 'verify' | 'serve'

/**
 * Renders the script that the unit runs. The script first checks its isolation, because systemd starts a unit
 * even if it can't create the unit's namespaces.
 */
export const renderDrillScript = (
  snapshot: Pick<Snapshot, 'datastore' | 'etcd'>,
  live: readonly K3sFlag[],
  task: DrillTask = 'verify',
): string => `set -eu
cd ${K3S_DATA_FOLDER}
exec >>log 2>&1
export HOME=${K3S_DATA_FOLDER} K3S_DATA_DIR=${K3S_DATA_FOLDER}
stage() { echo "$1" >${DRILL_LAYOUT.stage}.new; mv ${DRILL_LAYOUT.stage}.new ${DRILL_LAYOUT.stage}; }
${CURL_AS_FUNCTION}
# curl's output goes through pipes too.
ask() {
  if answer=$(curl_as "$@" --show-error --max-time 60 2>&1); then printf %s "$answer"; else printf '%s\\n' "$answer" | grep -o 'curl: .*' >&2; return 1; fi
}
api() { ask server/tls/client-admin "${LOCAL_API_URL}$1"; }
stage isolate
addresses=$(ip -o address show scope global)
[ -z "$addresses$(ls -A /etc/rancher)" ] || exit 1
${nodeAddressesOf(live)
  .map((address) => `ip address add ${address} dev lo`)
  .join('\n')}
${snapshot.datastore === 'etcd' ? RESTORE_ETCD : ''}
stage start
./k3s server --config ${DRILL_LAYOUT.config} &
until api /readyz >/dev/null 2>&1; do
  kill -0 $! 2>/dev/null
  sleep 1
done
${task === 'serve' ? SERVE : verify(snapshot)}
`

/** Runs whenever the unit stops, so that the token and the data are deleted even if the step doesn't clean up. */
export const DRILL_STOP_SCRIPT = `echo "$SERVICE_RESULT" >${DRILL_LAYOUT.stopReason}
tail -n 2000 ${K3S_DATA_FOLDER}/log | tail -c 500000 >${DRILL_LAYOUT.log}
rm -rf ${K3S_DATA_FOLDER}
`
