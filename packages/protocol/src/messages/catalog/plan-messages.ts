import type { Catalog } from './definition.ts'

/** Messages that warn of a plan's risks, and say why its steps set up a host (`why.*`). */
export const PLAN_MESSAGES = {
  // Risks, and the placeholders of merged messages.
  'hosts.each': 'each',
  'hosts.own-address': 'its own address',
  'risk.restart': 'the API is unavailable while k3s restarts on {hosts}',
  'risk.restore':
    'the API is unavailable while the snapshot is restored on {hosts}, and the cluster loses all later writes; a server that still has them keeps them in a rollback copy',
  'risk.delete':
    'k3s and all its data are deleted on {hosts}: only a snapshot that is kept elsewhere can bring the data back',

  // What a plan couldn't ask the servers.
  'finding.not-inspected': {
    text: "{what} of {cluster} couldn't be checked: {why}",
    fix: 'to check again, repeat this command; if it fails again, run drover doctor {cluster}',
  },

  // The k3s binary.
  'why.binary': '{host} has {have}; the spec wants {want}',
  'have.none': 'no k3s',
  'why.binary-file':
    "{host} has {version}, but its binary or images don't match the SHA-256 recorded for the cluster",
  'finding.no-hash': {
    text: 'there is no SHA-256 on record for k3s {version} on {arch}',
    fix: 'import the binary with drover artifacts import FILE, or set k3s.sha256.{arch} in the spec',
  },
  'finding.binary-unlisted': {
    text: "the k3s binary is the file {name} that {who} imported (SHA-256 {sha256}), and no release's checksums confirm it",
    fix: "compare the hash with the release's sha256sum file before you approve this plan",
  },
  'finding.no-sums': {
    text: "couldn't read the checksums at {url}: {reason}",
    fix: 'check k3s.version, let the coordinator reach that address, set releaseBase in its config.json to a mirror, import the binary, or set k3s.sha256 in the spec',
  },

  // Settings, starts and restarts.
  'why.config': "the settings on {host} don't match the spec",
  'why.config.peer':
    'if {host} ever loses its data, it rejoins through {url} instead of starting a second cluster; nothing restarts',
  'why.config.server': '{host} now finds its cluster through {url}; nothing restarts',
  'why.config.ca':
    'from its next start on, k3s on {host} sends its token only to a server with the CA of cluster {cluster}; nothing restarts',
  'why.sysctls': 'protect-kernel-defaults needs these values; {host} has {have}',
  'why.sysctls-kept':
    'protect-kernel-defaults needs these values; {host} has them now, but would lose them at the next reboot',
  'why.route':
    "{host} has no IPv4 default route (none in /proc/net/route), so its own processes can't reach service addresses ({services})",
  'why.claim':
    "{host} hasn't recorded yet that it belongs to cluster {cluster} in its current state; its settings stay the same",
  'why.start.first': '{host} is the first server: it creates the cluster',
  'why.start.agent': 'it joins through {url}',
  'why.restart': 'k3s on {host} is still running with its old settings',
  'why.restart.shared': 'k3s on {host} picks up changed settings from its servers only when it starts',
  'why.start.stopped': 'k3s on {host} is stopped; it starts again with the data it has',
  'finding.kernel-defaults': {
    text: 'protect-kernel-defaults needs {sysctl} = {want}, but {host} has {have}',
    fix: 'set it on {host} with sysctl -w {sysctl}={want} and in /etc/sysctl.d, or remove protect-kernel-defaults from the spec',
  },
  'finding.sysctl-later': {
    text: 'on {host}, {file} sets {sysctl} = {value} at every boot and so overrides {ours}; protect-kernel-defaults needs {want}',
    fix: 'remove {sysctl} from {file} on {host}, or remove protect-kernel-defaults from the spec',
  },
  'finding.immutable': {
    text: "{field} can't be changed on an existing cluster; it is {was}",
    fix: 'restore the old value, or delete the cluster and create it again',
  },
  'finding.overridden': {
    text: 'on {host}, {file} overrides {key}',
    fix: 'remove the key from that file and set it under options in the spec',
  },
  'why.restart.server':
    'k3s on {host} is still running with its old settings; the API is unavailable while it restarts',
  'why.restart.member':
    'k3s on {host} is still running with its old settings; the other servers carry on while it restarts',
  'missing.binary': 'the k3s binary',
  'missing.sysctls': 'kernel values',
  'missing.config': 'k3s settings',
  'missing.manifests': 'manifests',
  'missing.route': 'a default route',
  'missing.firewall': 'the firewall',
  'missing.admission': "its address in the servers' firewall",

  // Labels, taints, GPUs and per-architecture images.
  'gpu.found': '{host} gets the label gpu={gpu}, by its hardware',
  'gpu.none': '{host} has no GPU, so it gets no label gpu',
  'gpu.unknown':
    "the Drover agent on {host} hasn't reported whether it has a GPU, so it gets no label gpu; if it is an old one, update it with drover join-command",
  'finding.no-images': {
    text: 'k3s.images has archives for {others} only, but {host} is {arch}: it has to download its images',
    fix: 'import the k3s-airgap-images archive for {arch}, and add it to the spec under k3s.images.{arch}',
  },
  'finding.image-twice': {
    text: 'k3s.images.{arch} lists {name} with different hashes, but a host can have only one file of that name',
    fix: 'remove the wrong entry from the spec, or give each archive its own name',
  },
  'finding.image-not-cached': {
    text: "the coordinator's cache doesn't have {name} for {arch}, as k3s.images names it",
    fix: 'drover artifacts import {name} --kind images --arch {arch}',
  },
  'finding.no-such-node': {
    text: 'nodes names {name}, but the cluster has no such host',
    fix: 'correct the name, or remove it from nodes',
  },
  'wait.registered': 'it has no Node yet, so its labels and taints have to wait',
  'wait.registered.ends': 'k3s has registered {host}; if it never does, restart k3s there',
  'why.label': 'k3s itself gives labels and taints only to new Nodes, and never removes any',
  'why.config.labels': '{host} would begin with other labels or taints if it joined again; nothing restarts',

  // Other folders and older k3s releases.
  'step.folders.link': "keep k3s's data in {data} and the kubelet's in {kubelet}",
  'why.folders': "{host} isn't set up for these folders yet",
  'finding.folder-moved': {
    text: "{setting} can't change from {was} to {wanted} while {host} is in the cluster: k3s would start without its data",
    fix: 'set {setting} back to {was}. To move the data, take {host} out of the spec, apply, and add it again with the new folder; for the only server, see docs/guides/other-systems.md',
  },
  'finding.k3s-too-old': {
    text: 'k3s {version} is too old for a new cluster; the oldest is {oldest}',
    fix: 'set k3s.version to stable',
  },
  'finding.k3s-unsafe': {
    text: 'k3s {version} opens the read-only kubelet port 10255 to anyone (CVE-2025-46599)',
    fix: 'set k3s.version to v1.32.4+k3s1 or a later v1.32',
  },
  'finding.k3s-old': {
    text: 'k3s {version} is older than {oldest}: Drover manages it so that you can upgrade it, starting with {next}',
    fix: 'set k3s.version to {next} and apply; repeat that for each minor version',
  },
  'finding.k3s-lacks': {
    text: "k3s {version} doesn't support {what}; {first} does",
    fix: 'upgrade to {first} or later first, and use it afterwards',
  },
  'finding.k3s-etcd-old': {
    text: "Drover can't manage the etcd of k3s {version}; it needs {first} or later",
    fix: "upgrade to {first} or a later v1.28 first; before an adoption, with k3s's installer",
  },
} satisfies Catalog
