/** Messages about other folders and older k3s releases. */
export const SYSTEM_MESSAGES = {
  'step.folders.link': "keep k3s's data in {data} and the kubelet's in {kubelet}",
  'why.folders': "{host} isn't set up for these folders yet",
  'finding.folder-moved':
    "{setting} can't change from {was} to {wanted} while {host} is in the cluster: k3s would start without its data",
  'finding.k3s-too-old': 'k3s {version} is too old for a new cluster; the oldest is {oldest}',
  'finding.k3s-unsafe': 'k3s {version} opens the read-only kubelet port 10255 to anyone (CVE-2025-46599)',
  'finding.k3s-old':
    'k3s {version} is older than {oldest}: Drover manages it so that you can upgrade it, starting with {next}',
  'finding.k3s-lacks': "k3s {version} doesn't support {what}; {first} does",
  'finding.k3s-etcd-old': "Drover can't manage the etcd of k3s {version}; it needs {first} or later",
} as const

/** The remedy for each of these findings. */
export const SYSTEM_FIXES = {
  'finding.folder-moved':
    'set {setting} back to {was}. To move the data, take {host} out of the spec, apply, and add it again with the new folder; for the only server, see docs/guides/other-systems.md',
  'finding.k3s-too-old': 'set k3s.version to stable',
  'finding.k3s-unsafe': 'set k3s.version to v1.32.4+k3s1 or a later v1.32',
  'finding.k3s-old': 'set k3s.version to {next} and apply; repeat that for each minor version',
  'finding.k3s-lacks': 'upgrade to {first} or later first, and use it afterwards',
  'finding.k3s-etcd-old':
    "upgrade to {first} or a later v1.28 first; before an adoption, with k3s's installer",
} as const
