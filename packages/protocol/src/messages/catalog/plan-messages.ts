/**
 * Message templates for a plan's errors and warnings (`finding.*`), and for the reason that each step is
 * planned (`why.*`).
 */
export const PLAN_MESSAGES = {
  'why.binary': '{host} has {have}; the spec wants {want}',
  'have.none': 'no k3s',
  'have.no-firewall': 'no firewall from Drover',
  'have.older-firewall': 'older firewall rules',
  'why.binary-file':
    "{host} has {version}, but its binary or images don't match the SHA-256 recorded for the cluster",
  'why.adopt': "{host} runs a k3s that Drover hasn't installed; nothing restarts",
  'why.config': "the settings on {host} don't match the spec",
  'why.config.held': 'cluster {cluster} has new tokens or keys; {host} uses them from its next start',
  'why.config.snapshot-token': 'the snapshot was taken with another server token than {host} has now',
  'why.k3s.rotate.ca':
    'the old CA signs the new one, so hosts that have either of them trust each other until all have restarted',
  'why.k3s.rotate.encryption-keys': 'every server needs the new key before any server uses it',
  'why.k3s.rotate.server-token': 'the datastore needs the new token before any server starts with it',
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
  'why.renew': 'k3s on {host} makes new certificates when it restarts',
  'why.renew.server':
    'k3s on {host} makes new certificates when it restarts; the API is unavailable meanwhile',
  'why.renew.member':
    'k3s on {host} makes new certificates when it restarts; the other servers carry on meanwhile',
  'rotation.certificates': 'the certificates',
  'rotation.ca': 'the certificate authority',
  'rotation.server-token': 'the server token',
  'rotation.agent-token': 'the agent token',
  'rotation.encryption-keys': 'the encryption keys',
  'why.snapshot.rotate': 'this snapshot lets you recover the data as it was before Drover replaced {what}',
  'why.kubeconfig': '{who} asked for the kubeconfig',
  'why.delete': '{who} asked to delete the cluster',
  'why.release': '{who} asked to release the cluster',
  'why.snapshot': '{who} asked for a snapshot',
  'why.snapshot.delete': '{who} asked to delete it',
  'why.snapshot.copy': 'the coordinator has no backup of it',
  'why.snapshot.fetch': '{host} no longer has it',
  'why.snapshot.loss': "an etcd member is about to be removed, which can't be undone",
  'why.lost': '{host} is permanently lost',
  'why.snapshot.first':
    'this snapshot lets you recover the data as it was before the upgrade from k3s {have} to {want}',
  'why.snapshot.to-etcd':
    'this snapshot lets you recover the data as it was before the move from SQLite to etcd',
  'why.to-etcd': 'the spec asks for etcd, and {host} still has its data in SQLite',
  'why.snapshot.after': "it's the first snapshot of the restored cluster",
  'why.restore': '{who} asked to restore the cluster',
  'why.set-aside':
    '{host} still has data from before the restore; the old cluster stops before the restored one starts',
  'why.set-aside.late': '{host} is back with data from before the restore',
  'finding.restore-absent':
    "can't reach {hosts}: {away} of the {members} etcd members, and a quorum of {quorum} could keep the old cluster running. The restore waits for them, so that you never have two clusters side by side",
  'finding.restore-without':
    "the restore won't wait for {hosts}: {away} of the {members} etcd members. If they are still running somewhere, a quorum of {quorum} is enough to keep the old cluster going",
  'finding.restore-late':
    "can't reach {hosts}: too few of the {members} etcd members to keep the old cluster running (that takes {quorum}). Any that come back are stopped, their data is moved to a rollback copy, and they join again",
  'finding.restore-onto':
    '{host} becomes the only server, in the place of {gone}; from then on the spec of the cluster names {host}',
  'finding.restore-k3s': 'all hosts and the spec of the cluster are rolled back from k3s {have} to {want}',
  'finding.restore-seed':
    '{host} has the snapshot, so it becomes the first server; {seed}, the first server until now, joins like the others',
  'finding.wrong-aside':
    '{host} would have its data moved to a rollback copy, although that data is current, or the first server has nothing to replace it yet',
  'finding.wrong-claim': '{host} would join the restored cluster with data from before the restore',
  'finding.two-clusters':
    '{host} would start in the restored cluster while {other} is still running the old one',
  'why.start.stopped': 'k3s on {host} is stopped; it starts again with the data it has',
  'why.schedule': "the schedules on {host} don't match the spec",
  'why.schedule.none': '{host} has a schedule that is no longer in the spec',
  'selector.any': 'any host',
  'volumes.more': '{names} and {more} more',
  'volumes.untold': "it hasn't said which it has",
  'endpoint.spec': 'the API endpoint is {endpoint}, as the spec says',
  'endpoint.first': 'the API endpoint is {endpoint}, the address of the first server',
  'endpoint.none': 'there is no API endpoint yet: it will be the address of the first server',
  'finding.unknown-host': 'there is no host called {host}',
  'finding.no-server': 'not enough hosts can become servers: {reason}',
  'servers.found': '{have} of {count} found (selector: {selector})',
  'servers.no-other': '{found}, and there are no other hosts',
  'servers.nearest': '{found}; nearest: {near}',
  'hosts.each': 'each',
  'hosts.own-address': 'its own address',
  'risk.restart': 'the API is unavailable while k3s restarts on {hosts}',
  'risk.restore':
    'the API is unavailable while the snapshot is restored on {hosts}, and later writes are kept only in a rollback copy',
  'risk.delete':
    'k3s and all its data are deleted on {hosts}: only a snapshot that is kept elsewhere can bring the data back',
  'near.pending': 'not approved yet: drover approve host {host}',
  'near.state': '{state}',
  'near.cluster': 'in cluster {cluster}',
  'near.agent': 'an agent in this cluster',
  'near.label': '{have} instead of {want}',
  'near.no-label': 'without the label {want}',
  'near.role': 'its join command only allows the role {limit}',
  'near.silent': 'unreachable',
  'near.no-inventory': 'no recent inventory yet',
  'network.default': 'the network of its default route ({iface})',
  'network.no-default': 'the network of its default route (it has none: set network.node)',
  'finding.no-address': '{host} has no address in {network}; it has {has}',
  'finding.only-ipv4': '{host} has only IPv4 addresses there, but network.pods is IPv6',
  'finding.only-ipv6': '{host} has only IPv6 addresses there, but network.pods is IPv4',
  'finding.other-cluster': '{host} belongs to cluster {cluster}',
  'finding.kernel-defaults': 'protect-kernel-defaults needs {sysctl} = {want}, but {host} has {have}',
  'finding.sysctl-later':
    'on {host}, {file} sets {sysctl} = {value} at every boot and so overrides {ours}; protect-kernel-defaults needs {want}',
  'finding.no-hash': 'there is no SHA-256 on record for k3s {version} on {arch}',
  'finding.binary-unlisted':
    "the k3s binary is the file {name} that {who} imported (SHA-256 {sha256}), and no release's checksums confirm it",
  'finding.kubeconfigs-stay':
    'Drover can no longer revoke the personal kubeconfigs of {users}, which work until they expire',
  'finding.repeated-error': 'k3s keeps logging an error on {host}{others}: {error}',
  'finding.no-sums': "couldn't read the checksums at {url}: {reason}",
  'finding.no-snapshot':
    "{host} didn't take the snapshot of {cluster} planned for {planned} (tries: {tries}): {message}",
  'finding.snapshot-late':
    'there is no new snapshot of cluster {cluster} since {since}, although its schedule planned one for {planned}',
  'finding.drain-held': "{host} can't be drained in run {run}, and accepts pods again: {message}",
  'finding.disk-fills':
    'the disk with {path} on {host} has {free} MB left and will be full on {date} at the current rate',
  'finding.disk-fills-old':
    'the disk with {path} on {host} has {free} MB left and will be full on {date} at the current rate; {size} MB of it are {what}, which {command} deletes',
  'old.releases': 'old releases of k3s',
  'old.etcd': 'data of etcd from before a reset',
  'old.certificates': 'old certificates',
  'finding.late-pods': "pods that were ready on {host} before its k3s was upgraded aren't now: {pods}",
  'finding.chart-stuck':
    'k3s has tried to install the chart {chart} in cluster {cluster} for more than 10 minutes, without success',
  'finding.run-fills':
    '/run on {host} has room for {free} MB and {files} files; once it is full, no container starts there',
  'finding.run-log':
    '/run on {host} has {free} MB left; once it is full, no container starts there. A log of pod {namespace}/{pod} takes {size} MB of it: it grows with each exec probe that fails',
  'finding.old-issuer':
    "port 6443 still shows a certificate that the current CA of cluster {cluster} hasn't signed, on {hosts}",
  'finding.dead-nodes':
    "Kubernetes still has Nodes in cluster {cluster} that aren't ready and belong to no host of it: {nodes}",
  'finding.line-ends':
    'cluster {cluster} runs k3s {line}, which Kubernetes supports until {date}; after that only {next} and later get security fixes',
  'finding.token-ends': 'API token {id} of {name} (role {role}) expires on {date}',
  'finding.cluster-token-ends':
    'API token {id} of {name} (role {role}, for cluster {cluster}) expires on {date}',
  'finding.admin-token-ends': 'API token {id} of {name}, an admin, expires on {date}',
  'finding.task-failing': 'the background task {id} keeps failing: {message}',
  'finding.own-certificate-ends':
    "the coordinator's own certificate expires on {date}; Drover agents and the CLI ignore that date, but other clients don't",
  'finding.flapping':
    "{host} has disconnected {count} times within an hour (UTC: {times}); Drover doesn't replace it while that goes on",
  'finding.fewer-servers':
    'only {have} of the {want} servers of cluster {cluster} are working; it tolerates {tolerates|more server failure}',
  'finding.certificates-end':
    'certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}); k3s renews them only when it restarts',
  'finding.certificates-expired':
    'a certificate of k3s on {host} in {cluster} expired on {date}; k3s renews it only when it restarts',
  'finding.certificates-renewed':
    'certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}); Drover renews them the next time the upgrade window is open ({window}, {timeZone})',
  'finding.renewal-blocked':
    "certificates of k3s on {host} expire on {date} (hosts with less than 90 days left: {count}), and Drover can't renew those of cluster {cluster} automatically: {why}",
  'finding.ca-ends':
    "a CA of cluster {cluster} expires on {date}; k3s doesn't renew it, and without it no host can connect",
  'finding.copies-refused':
    '{host} refuses to back up its snapshots to the coordinator, so they are only on its own disk: {message}',
  'finding.not-active': '{host} is {state}',
  'finding.clone': 'another machine is using the key of {host}, so neither gets any steps',
  'finding.role-limit': 'the join command of {host} only allows the role {limit}, not {role}',
  'finding.adopt.none': "{host} doesn't report a running k3s that Drover could adopt",
  'finding.adopt.role': 'k3s runs on {host} as {role}, and the spec gives it another role',
  'finding.adopt.node': 'the Node of {host} is called {node}, and the spec gives it another name',
  'finding.adopt.datastore':
    '{host} keeps the objects of its cluster in an external datastore, which Drover can neither back up nor restore; it manages SQLite and embedded etcd',
  'finding.adopt.version': '{host} runs k3s {have}, and the spec wants {want}',
  'finding.adopt.unfit': "k3s on {host} runs with settings that Drover can't manage: {options}",
  'finding.adopt.changes': 'the spec would change settings that k3s on {host} runs with: {options}',
  'finding.adopt.manager': 'something else manages the k3s on {host} too: {what}',
  'finding.adopt.kept': "{host} keeps settings that aren't in the spec: {options}",
  'finding.adopt.pending':
    "settings in the config files of {host} aren't in effect, and Drover won't adopt them: {options}",
  'finding.adopt.other-ca': '{host} belongs to another cluster than {other}',
  'finding.adopt.unlike':
    'the servers run with different settings where all must have the same, so no other server could join: {options}',
  'finding.adopt.exposed': 'every user of {host} could read a token of cluster {cluster}, in {files}',
  'finding.adopt.left-out': "these Nodes belong to the cluster, but their hosts aren't in the spec: {nodes}",
  'finding.immutable': "{field} can't be changed on an existing cluster; it is {was}",
  'finding.flannel-backend':
    'the flannel backend changes from {was} to {wanted}: pods on different hosts lose their network until k3s has restarted on all of them',
  'finding.downgrade': "k3s can't be downgraded from {have} to {want}",
  'finding.goes-back': 'k3s on {host} is rolled back from {have} to {want}',
  'finding.way-back': 'if k3s {want} causes trouble, you can roll back to {have} and keep all data',
  'finding.no-way-back':
    "{cluster} can't be downgraded from k3s {want} to {have} later: the only way to roll back is to restore {snapshot}, a snapshot that Drover takes first",
  'finding.other-upgrader': '{what} may upgrade this k3s too, and undo what Drover does',
  'finding.pinned-template':
    '{file} on {host} names the folder of the k3s that runs now: after the upgrade, pods fail to start there',
  'finding.manifests-undone':
    'k3s restarts on {host} and rewrites its own manifests in {folder}, which undoes the manual changes to {files}',
  'finding.not-drained': "{host} isn't drained: no other host could take its pods",
  'finding.released':
    "Drover's snapshots of {cluster} stop now; k3s takes its own again once it is restarted",
  'finding.left-behind': '{host} is unreachable, so k3s stays on it: {script} is not run there',
  'finding.leaves':
    '{host} will leave cluster {cluster}: its pods are evicted, k3s is uninstalled with all its data, and its Node is deleted',
  'finding.lost':
    '{host} is permanently lost and is removed from cluster {cluster}; if it ever comes back, k3s is uninstalled there with all its data',
  'finding.volumes-go':
    'the data of these volumes is on {host} alone, in {folder}, and is deleted there: {volumes}',
  'finding.volumes-lost': 'the data of these volumes was on {host} alone, in {folder}: {volumes}',
  'finding.spared':
    '{host} is back after Drover automatically replaced it in cluster {cluster}. k3s stays there, though unused, until you approve deleting its volumes in {folder}: {volumes}',
  'finding.no-quorum':
    'cluster {cluster} has lost its quorum and accepts no writes: {left} of {servers} servers are left, and it takes {quorum}; missing: {hosts}',
  'finding.lost-quorum':
    'only {voting} of the {voters} servers of {cluster} can vote, and it takes {quorum} to remove one',
  'finding.spec-names': 'your own spec file still names {host}',
  'finding.repair-blocked': "{host} is gone, and Drover can't replace it automatically: {why}",
  'finding.missed-turn':
    '{host} was unreachable during a run, and missed changes to cluster {cluster} (k3s there: {have}; in the spec: {want})',
  'finding.catch-up-blocked':
    "{host} is back, but Drover can't automatically apply the changes that it missed in cluster {cluster}: {why}",
  'finding.no-plan': "Drover can't plan cluster {cluster}: {message}",
  'finding.no-agents': 'no free host has the labels {selector}, so the cluster gets no agents',
  'finding.lost-named': 'the spec still names {host}, which is permanently lost',
  'finding.last-server':
    "{host} can't leave cluster {cluster}: no other server has its data. Its replacement has to become a voter first: name both, apply, then remove {host} from the spec",
  'finding.other-first': '{seed} takes over from {host} as the first server',
  'finding.endpoint-moves':
    'the API endpoint moves from {was} to {endpoint}: kubeconfigs with the old address stop working once that server has left',
  'finding.last-data':
    "{host} can't leave cluster {cluster}: its SQLite file is the only copy of the data. Delete the cluster, or move it to etcd and add another server first",
  'finding.leaves-quorum':
    "{hosts} can't leave: of the {voters} servers that stay, {left} can vote now, and it takes {quorum}",
  'finding.cordoned':
    'the Node of {host} is already cordoned, so Drover treats it as drained: pods that still run there stop with k3s',
  'finding.rotate-unencrypted': "cluster {cluster} doesn't encrypt its Secrets, so it has no encryption keys",
  'finding.rotate-secretbox':
    'cluster {cluster} encrypts its Secrets with secretbox; Drover replaces only the keys of aescbc',
  'finding.rotate-away':
    "{what} of {cluster} can't be replaced while a server isn't up and connected: {hosts}",
  'finding.rotate-changing':
    "{what} of {cluster} can't be replaced while something else is changing on its hosts: {hosts}",
  'finding.rotate-hostless':
    "{what} of {cluster} can't be replaced: k3s would wait for servers whose Nodes it still has, but which belong to no host of the cluster: {nodes}",
  'finding.rotate-old-agent':
    "{what} of {cluster} can't be replaced: the Drover agent is too old for that on {hosts}",
  'finding.unasked-removal': '{host} would be removed from the cluster, but nobody asked for that',
  'finding.removal-quorum':
    'removing the etcd member of {host} would leave {left} of {voters} members that can vote, and it takes {quorum}',
  'finding.overridden': 'on {host}, {file} overrides {key}',
  'finding.two-changes': 'two servers would change at once: {a} and {b}',
  'finding.unsettled': 'the planner still has no complete plan after {rounds} rounds',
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
  grade: '{cpus} CPUs, {memory} MB of memory, {disk} MB free, fsync p99 {fsync}',
  'grade.not-measured': 'not measured',
  'finding.no-inventory': "{host} hasn't sent a recent inventory, so it isn't in this plan",
  'finding.etcd-first':
    'etcd in k3s {want} can bring back members that were removed under {have}, and the cluster would lose its quorum; {first} cleans them up first',
  'finding.skips-minor': 'going from k3s {have} to {want} skips a minor version: upgrade to {next} first',
  'finding.cidr-small': '{field} {cidr} has room for {room} nodes, but the cluster has {hosts}',
  'finding.same-address': '{host} and {other} both have the address {ip}',
  'finding.second-init': '{host} would create cluster {cluster} a second time: it has already run on {other}',
  'finding.two-seeds': '{host} would create cluster {cluster}, but {other} is already set to do that',
  'finding.not-reachable':
    '{host} would get {kind} although it is unreachable, its last report is old, or another machine is using its key',
  'finding.agents-first':
    '{host}, a server of cluster {cluster}, would be removed while {agent} is still a member',
  'finding.not-first-last': '{host} would join before {seed} is up',
  'finding.has-route': '{host} would get a default route, although it may already have one',
  'finding.copies-stay': 'the coordinator keeps its backups of {cluster} ({count}) in {folder}',
  'finding.unasked-restore': '{host} would have its data replaced by a snapshot, but nobody asked for that',
  'why.firewall': '{host} has {has}; new rules are tested before they are kept',
  'why.firewall.commit': '{host} was reached from outside through the new rules',
  'why.firewall.members': 'the members of the cluster have changed',
  'why.firewall.remove': "{host} still has Drover's firewall, and the spec has none",
  'why.firewall.released': '{host} is no longer managed by Drover, so its firewall is removed',
  'why.firewall.gone': 'k3s is gone from {host}, so its firewall is removed too',
  'external.found':
    'others reach {host} at {ip} on {iface}, as network.external in the spec says ({network})',
  'finding.external-none': 'none of the hosts has an address in network.external ({network})',
  'finding.external-same':
    '{host} has its node address and the one in network.external ({network}) on the same interface, {iface}',
  'firewall.outside': 'on {interfaces} of {host}, what only nodes may use is closed',
  'firewall.guards': 'the firewall on {host} guards {interfaces}',
  'firewall.coordinator':
    "{host} runs the coordinator, so port {port} stays open to the cluster's nodes and to firewall.admins",
  'witness.doubt': "{witness} couldn't reach {ports}, although the new rules allow it",
  'finding.firewall-backend': "Drover can't use nftables on {host}",
  'finding.firewall-outside':
    'the Drover agent on {host} is too old to tell outside interfaces from the one that nodes use',
  'finding.firewall-other': 'another firewall is in charge on {host}: {other}',
  'finding.firewall-interfaces':
    'the firewall on {host} would have to guard {count} interfaces; the most it can guard is {most}',
  'finding.firewall-paper':
    'Drover has no machine in firewall.admins to test SSH ({ports}) from: it can only check the rules against the sessions that are open on each host now',
  'finding.no-witness':
    'nothing can test the new rules of {host} from outside: the cluster has no other member, and Drover has no machine in {admins}',
  'finding.unguarded': 'new on {host} since the approval, and not guarded: {interfaces}',
  'finding.cut-off-ssh': 'the firewall on {host} would block SSH sessions that are open now: {sessions}',
  'finding.cut-off':
    'the firewall on {host} would close port {port} of the coordinator to hosts that are connected now: {hosts}',
  'finding.cut-off-later':
    'the firewall on {host} would close port {port} of the coordinator to hosts that are unreachable now: {hosts}',
  'finding.coordinator-port':
    'the coordinator runs on {host}: new hosts and the drover command can reach its port {port} only from members of the cluster and from firewall.admins',
  'finding.operator':
    'only this command can test the rules of {host} from outside: it has to follow the run, from {address}',
  'finding.unwitnessed': '{host} would keep firewall rules that nothing has tested from outside',
  'finding.two-firewalls': 'new firewall rules would be tested on two servers at once: {a} and {b}',
  'finding.even':
    'with {count} servers the cluster tolerates {tolerates|failure}, no more than with {less}, and {quorum} must agree on every write',
  'finding.even.meant':
    'with {count} servers the cluster tolerates {tolerates|failure}, no more than with {less}, and {quorum} must agree on every write; the reason in the spec: {why}',
  'finding.to-etcd':
    "{cluster} moves from SQLite to etcd: its API will be unavailable once, for about 10 s, while {host} moves the data. You can't switch back to SQLite",
  'finding.to-etcd-unknown':
    "{cluster} ran on SQLite and its spec asks for etcd, but the Drover agent on {host} doesn't say what is on the disk",
  'finding.to-etcd-wrong':
    "{kind} on {host} would move data to etcd that isn't the first server's SQLite data, or is already in etcd",
  'finding.to-etcd-uncopied':
    '{kind} on {host} would make k3s move its SQLite data to etcd without a rollback copy',
  'finding.to-etcd-no-snapshot': 'there is no snapshot of {host} from before its move to etcd',
  'finding.to-sqlite':
    "{cluster} runs on etcd and can't switch back to SQLite; etcd works with one server too",
  'finding.rtt':
    "the round trip between servers {a} and {b} takes {rtt} ms: every etcd write waits for it, and above {most} ms etcd isn't stable",
  'finding.rtt.meant':
    'the round trip between servers {a} and {b} takes {rtt} ms, and every etcd write waits for it; the reason in the spec: {why}',
  'finding.etcd-timing':
    "etcd keeps the election timeout of {has} ms that it was created with; for the servers' current links and disks it would be {want} ms",
  'finding.endpoint':
    "kubeconfigs point only to {host} ({endpoint}): while it's down they don't work, even if the cluster does",
  'etcd.timing.measured':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms: the servers are at most {rtt} ms apart, and the slowest disk has an fsync p99 of {fsync} ms',
  'etcd.timing.alone':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms: there is one server, and its disk has an fsync p99 of {fsync} ms',
  'unmeasured.rtt': 'the round trip between some of the servers',
  'unmeasured.fsync': "the fsync time of some server's disk",
  'etcd.timing.unmeasured':
    "etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, the k3s defaults: {what} hasn't been measured",
  'etcd.timing.slow':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, the k3s defaults, although {rtt} ms between servers and an fsync p99 of {fsync} ms call for more',
  'etcd.timing.kept':
    'etcd has a heartbeat of {heartbeat} ms and an election timeout of {election} ms, as when it was created',
  'why.start.join': '{host} joins etcd through {url}',
  'why.start.member': '{host} is already an etcd member and carries on as one',
  'why.promote': "{host} becomes a voter as soon as etcd allows it, without waiting for k3s's own 15 s timer",
  'why.drain': '{host} is leaving the cluster, so its pods move elsewhere first',
  'why.drain.upgrade': 'pods of {host} move elsewhere while k3s is upgraded there',
  'why.uncordon': 'Drover cordoned {host} for an upgrade',
  'why.leave': '{host} is leaving the cluster',
  'why.node.delete': '{host} has left the cluster and no longer runs k3s',
  'why.etcd.remove':
    "{host} has left the cluster; its etcd member is removed too, if k3s didn't remove it with the Node",
  'why.etcd.remove.learner':
    '{host} was lost while joining; etcd accepts no other new server until this learner is removed',
  'why.etcd.remove.first':
    '{host} is leaving and is one of {voters} voters: its etcd member is removed before its k3s stops, since a stopped member still counts for the quorum',
  'finding.early-join': "{host} would join etcd while {other} isn't voting",
  'finding.join-api-down': "{host} would join etcd while the API isn't responding",
  'finding.promoter': '{host} would promote {member} to voter without being one itself',
  'finding.quorum': 'stopping {host} would leave {left} of {voters} etcd voters, and it takes {quorum}',
} as const
