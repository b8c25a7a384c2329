/**
 * All paths that the fake k3s uses. They are prefixed with `root`, which is empty on a container test host
 * and a temporary directory in local tests.
 */
export type K3sPaths = ReturnType<typeof buildK3sPaths>

/** k3s's default data folder. */
export const DATA_DIR = '/var/lib/rancher/k3s'

/** Builds the paths for a data directory (`/var/lib/rancher/k3s` unless `data-dir` is set). */
export function buildK3sPaths(root: string, dataDir: string) {
  const data = dataDir === DATA_DIR ? `${root}${DATA_DIR}` : dataDir
  return {
    root,
    data,
    server: `${data}/server`,
    db: `${data}/server/db`,
    tls: `${data}/server/tls`,
    token: `${data}/server/token`,
    agent: `${data}/agent`,
    images: `${data}/agent/images`,
    config: `${root}/etc/rancher/k3s/config.yaml`,
    kubeconfig: `${root}/etc/rancher/k3s/k3s.yaml`,
    nodePassword: `${root}/etc/rancher/node/password`,
    settings: `${root}/etc/k3s-double.json`,
    ledger: `${root}/var/lib/k3s-double/ledger.jsonl`,
    marks: `${root}/var/lib/k3s-double`,
    run: `${root}/run/k3s`,
    flannel: `${root}/run/flannel`,
    kubelet: `${root}/var/lib/kubelet`,
    cni: `${root}/var/lib/cni`,
    logs: `${root}/var/log`,
  }
}
