import { SECRET_FIXES } from './catalog/secret-messages.ts'
import type { Message, MessageCode } from '../message.ts'
import { fillTemplate } from './format-message.ts'
import { INFORMATIONAL_REMEDIES } from './informational-findings.ts'
import { suggestNetworkRanges } from '../net/default-ranges.ts'
import { BACKUP_HEALTH_FIXES } from './catalog/backup-health-messages.ts'
import { BACKUP_FIXES } from './catalog/backup-messages.ts'
import { BUILT_IN_ADDON_FIXES } from './catalog/built-in-addon-messages.ts'
import { ADDRESS_FIXES } from './catalog/address-messages.ts'
import { ADOPTION_FIXES } from './catalog/adoption-messages.ts'
import { CHART_FIXES } from './catalog/chart-messages.ts'
import { HOST_CHECK_FIXES } from './catalog/check-messages.ts'
import { CNI_FIXES } from './catalog/cni-messages.ts'
import { COMPATIBILITY_FIXES } from './catalog/compatibility-messages.ts'
import { DRIFT_FIXES } from './catalog/drift-messages.ts'
import { ENROLMENT_FIXES } from './catalog/enrolment-messages.ts'
import { ETCD_FIXES } from './catalog/etcd-messages.ts'
import { FILE_FIXES } from './catalog/file-messages.ts'
import { MAINTENANCE_FIXES } from './catalog/maintenance-messages.ts'
import { EXPOSURE_FIXES } from './catalog/exposure-messages.ts'
import { NETWORK_FIXES } from './catalog/network-messages.ts'
import { OPTION_FIXES } from './catalog/option-messages.ts'
import { OS_UPDATE_FIXES } from './catalog/os-update-messages.ts'
import { RECOVERY_FIXES } from './catalog/recovery-messages.ts'
import { RESTORE_ONTO_FIXES } from './catalog/restore-onto-messages.ts'
import { ROLE_CHANGE_FIXES } from './catalog/role-messages.ts'
import { ROLLOUT_FIXES } from './catalog/rollout-messages.ts'
import { STANDBY_FIXES } from './catalog/standby-messages.ts'
import { SYSTEM_FIXES } from './catalog/system-messages.ts'
import { WEB_TLS_FIXES } from './catalog/web-tls-messages.ts'

type FindingCode = Extract<MessageCode, `finding.${string}`>

const REPORT_A_BUG = 'nothing is sent; this is a bug in Drover, so please report it with this plan'

/**
 * The suggested fix for each finding (an error, warning or info about a spec, host or cluster). Its template
 * can use the same arguments as the finding.
 */
export const FINDING_REMEDIES: Readonly<Record<FindingCode, string>> = {
  ...BACKUP_FIXES,
  ...SECRET_FIXES,
  ...BUILT_IN_ADDON_FIXES,
  ...BACKUP_HEALTH_FIXES,
  ...ADOPTION_FIXES,
  ...OPTION_FIXES,
  ...OS_UPDATE_FIXES,
  ...CHART_FIXES,
  ...HOST_CHECK_FIXES,
  ...COMPATIBILITY_FIXES,
  ...DRIFT_FIXES,
  ...ENROLMENT_FIXES,
  ...ETCD_FIXES,
  ...CNI_FIXES,
  ...FILE_FIXES,
  ...NETWORK_FIXES,
  ...EXPOSURE_FIXES,
  ...MAINTENANCE_FIXES,
  ...ADDRESS_FIXES,
  ...RECOVERY_FIXES,
  ...RESTORE_ONTO_FIXES,
  ...ROLE_CHANGE_FIXES,
  ...ROLLOUT_FIXES,
  ...SYSTEM_FIXES,
  ...STANDBY_FIXES,
  ...WEB_TLS_FIXES,
  ...INFORMATIONAL_REMEDIES,
  'finding.unknown-host': 'check the name with drover get hosts, or add the host with drover join-command',
  'finding.no-server': 'add a host with drover join-command, or change servers in the spec',
  'finding.no-address': 'set network.node to the right network or interface, or give {host} an address there',
  'finding.only-ipv4': `in the spec, set ${suggestNetworkRanges(4)}`,
  'finding.only-ipv6': `in the spec, set ${suggestNetworkRanges(6)}`,
  'finding.other-cluster':
    'choose another host, or delete cluster {cluster} first; if that cluster no longer exists, run k3s-uninstall.sh (k3s-agent-uninstall.sh) on {host}',
  'finding.kernel-defaults':
    'set it on {host} with sysctl -w {sysctl}={want} and in /etc/sysctl.d, or remove protect-kernel-defaults from the spec',
  'finding.sysctl-later':
    'remove {sysctl} from {file} on {host}, or remove protect-kernel-defaults from the spec',
  'finding.no-hash':
    'import the binary with drover artifacts import FILE, or set k3s.sha256.{arch} in the spec',
  'finding.binary-unlisted':
    "compare the hash with the release's sha256sum file before you approve this plan",
  'finding.kubeconfigs-stay': 'to end them now: kubectl delete clusterrolebindings -l drover/kubeconfig',
  'finding.repeated-error': 'read the log: drover logs {host}',
  'finding.no-sums':
    'let the coordinator reach that address, set releaseBase in its config.json to a mirror, import the binary, or set k3s.sha256 in the spec',
  'finding.not-active': "if it's pending, approve it with drover approve host {host}",
  'finding.clone':
    'stop the clone or give it its own key (docs/guides/troubleshooting.md), then run drover approve host {host}',
  'finding.role-limit':
    'choose another host for the role {role}, or add {host} again with a join command that allows it',
  'finding.adopt.none':
    'make sure that systemctl status k3s, or k3s-agent, shows it as active on {host}, and that the Drover agent there is up to date; then run drover adopt NAME --from HOSTS again. Drover only adopts k3s that runs under one of these names: if its unit has another one, such as k3s-node, rename that first',
  'finding.adopt.role': 'move {host} to the other role in the spec',
  'finding.adopt.node': 'set nodes.{host}.nodeName to {node} in the spec',
  'finding.adopt.datastore':
    "k3s can't convert an external datastore: create a new cluster with drover up HOST, and move the workloads to it",
  'finding.adopt.version': 'bring all hosts to one version first, or set k3s.version to {have}',
  'finding.adopt.unfit':
    'restore the k3s defaults for them on {host} and restart k3s there, then run drover adopt NAME --from HOSTS again',
  'finding.adopt.changes':
    'adopt the cluster as it runs: restore the generated spec. Change the spec afterwards, and apply it',
  'finding.adopt.manager':
    'remove the cluster, or the plan, there first: two managers would undo the work of each other',
  'finding.adopt.kept':
    "they stay in /etc/rancher/k3s/config.yaml.d/60-adopted.yaml on {host}, and new hosts don't get them; add those to the spec that it can hold",
  'finding.adopt.pending':
    'where you want them, restart k3s on {host} first and run drover adopt NAME --from HOSTS again, or add them to the spec afterwards; the files are kept in /etc/rancher/k3s/before-drover',
  'finding.adopt.other-ca': 'adopt one cluster at a time',
  'finding.adopt.unlike':
    'give all servers the same values, restart k3s on them one at a time, then run drover adopt NAME --from HOSTS again',
  'finding.adopt.exposed':
    'once the cluster is adopted, replace both tokens, because the agent token may be the same: drover rotate server-token {cluster}, then drover rotate agent-token {cluster}',
  'finding.adopt.left-out':
    'add them with drover join-command, and include them in drover adopt NAME --from HOSTS; for machines that are gone, delete the Node: kubectl delete node NAME',
  'finding.immutable': 'restore the old value, or delete the cluster and create it again',
  'finding.flannel-backend': 'apply when pods can do without their network for a few minutes',
  'finding.downgrade':
    'set k3s.version to {have} or later, or restore the snapshot from before the upgrade with drover restore CLUSTER --snapshot NAME --with-k3s',
  'finding.way-back': 'set k3s.version to {have} and apply again',
  'finding.no-way-back':
    'nothing to do now; later it would be drover restore {cluster} --snapshot {snapshot} --with-k3s',
  'finding.other-upgrader':
    'if it upgrades k3s, remove it first: kubectl get plans.upgrade.cattle.io -A lists such plans',
  'finding.pinned-template':
    'in {file} on {host}, put {{ template "base" . }} in the place of what k3s wrote, and keep only your own settings',
  'finding.manifests-undone':
    'to keep it, put settings of traefik into a HelmChartConfig and those of coredns into the ConfigMap coredns-custom, both in kube-system; for others, list the file without .yaml under disable in serverOptions, and keep your copy under another name in {folder}',
  'finding.not-drained': 'nothing to do; its pods keep running while k3s restarts',
  'finding.leaves': 'to keep the host, add it to the spec again',
  'finding.lost': 'make sure that {host} stays off, and approve',
  'finding.volumes-go':
    'first copy what you need out of {folder} on {host}; afterwards, their pods need new claims, filled from your copy',
  'finding.volumes-lost':
    'if its disk can still be read, copy {folder} from it; otherwise restore them from a backup. Their pods need new claims',
  'finding.spared':
    'copy what you need out of {folder} on {host}; then run drover apply -f SPEC for {cluster}, and approve the plan, which cleans {host}',
  'finding.no-quorum':
    "bring them back, and the cluster recovers automatically. Drover resets nothing; if they're permanently lost, run drover restore {cluster} --latest --without HOST, naming each of them",
  'finding.lost-quorum':
    'bring one of the others back; if they are permanently lost too, run drover restore {cluster} --latest --without HOST, naming each of them',
  'finding.spec-names': 'change it there too, before you apply it the next time',
  'finding.repair-blocked':
    'fix that, and Drover tries again automatically; or replace it yourself: drover replace host {host}',
  'finding.catch-up-blocked': 'run drover apply -f SPEC for {cluster}, and approve the plan',
  'finding.missed-turn':
    'turn it on, and Drover catches up there automatically; if it is permanently lost, run drover replace host {host}, or take it out of the spec and apply that',
  'finding.no-plan': REPORT_A_BUG,
  'finding.no-agents':
    'check the labels with drover get hosts -o wide, add a host with drover join-command --label {selector}, or approve it as it is',
  'finding.lost-named':
    'put another host in its place in the spec and apply it; or run drover replace host {host} --with HOST',
  'finding.last-server': 'name {host} and the new servers together, apply, then remove {host} from the spec',
  'finding.endpoint-moves':
    'when the run is done, get new ones with drover kubeconfig CLUSTER; to keep them valid permanently, set apiEndpoint to a DNS name that covers all servers',
  'finding.last-data': 'keep {host} in the spec, or run drover delete cluster {cluster}',
  'finding.leaves-quorum': 'bring the others back first; drover get members CLUSTER shows who can vote',
  'finding.drain-held':
    'run more replicas elsewhere or relax the budget, then run drover retry {run}; or have its pods deleted anyway: drover retry {run} --force-drain {host}',
  'finding.no-images':
    'import the k3s-airgap-images archive for {arch}, and add it to the spec under k3s.images.{arch}',
  'finding.image-not-cached': 'drover artifacts import {name} --kind images --arch {arch}',
  'finding.no-such-node': 'correct the name, or remove it from nodes',
  'finding.cordoned': 'to have it drained, run kubectl uncordon {host} first',
  'finding.rotate-unencrypted':
    'nothing to do: k3s only encrypts Secrets if secrets-encryption was true when the cluster was created',
  'finding.rotate-secretbox':
    'run k3s secrets-encrypt rotate-keys on a server, then restart k3s on one server after the other',
  'finding.rotate-away': "bring it back first; if it's permanently lost, run drover replace host HOST",
  'finding.rotate-changing': 'see what is left to do with drover status {cluster}, then try again',
  'finding.rotate-hostless':
    'if their machines are permanently lost, run kubectl delete node {nodes}, then try again',
  'finding.rotate-old-agent': 'run drover join-command and paste its output there, then try again',
  'finding.unasked-removal': REPORT_A_BUG,
  'finding.removal-quorum': REPORT_A_BUG,
  'finding.released': 'when the run is done, run systemctl restart k3s on each server, one at a time',
  'finding.left-behind': "when it's back, run sudo {script} there, then drover remove host {host}",
  'finding.vip-host': 'set vip.address to an unused address',
  'finding.vip-gateway': 'set vip.address to an unused address',
  'finding.vip-used': 'set vip.address to an unused address, or turn off what answers there',
  'finding.vip-outside':
    'set vip.address to a free address of that network, or choose servers in one network',
  'finding.vip-alone':
    'remove vip, and set apiEndpoint to a floating IP or a load balancer of the provider, or to a DNS name that covers all servers',
  'finding.vip-cloud': 'remove vip, and set apiEndpoint to a floating IP or a load balancer of {cloud}',
  'finding.dhcp-range': 'choose addresses outside of {range}, or shrink that range',
  'finding.dhcp-between': 'check in your router that its DHCP range leaves out {text}',
  'finding.vip-two': 'use three servers, or add by: keepalived to vip',
  'finding.vip-nics':
    'add by: keepalived to vip, or set network.node to a network in which all of them have the same NIC',
  'finding.vip-tools':
    'run this on {host}: sudo apt install {packages}; or, where there is no apt, sudo dnf install {packages}',
  'finding.has-route': REPORT_A_BUG,
  'finding.overridden': 'remove the key from that file and set it under options in the spec',
  'finding.two-changes': REPORT_A_BUG,
  'finding.unsettled': REPORT_A_BUG,
  'finding.no-inventory':
    "check that it's connected (drover get hosts) and that its Drover agent is running (drover logs {host})",
  'finding.etcd-first': 'set k3s.version to {first} and apply, then to {want} and apply again',
  'finding.skips-minor':
    'set k3s.version to {next}, which means its newest release, and apply; then to {want}, and apply again',
  'finding.pool-taken': 'choose a range without it',
  'finding.pool-used': 'choose a range without them, or turn off what answers there',
  'finding.pool-cloud': "remove metallb: k3s's ServiceLB answers on the addresses of the hosts themselves",
  'finding.port-clash':
    'give one of them another port, or remove it; web servers can share ports by an Ingress',
  'finding.port-shared': 'give one of them another port, or make sure that each has a host of its own',
  'finding.chart-not-cached': 'import the bundle that this spec came with: drover artifacts import FOLDER',
  'finding.pool-outside':
    'choose free addresses of one of these networks, outside the DHCP range of your router',
  'finding.pool-partly': 'expect Services to be reachable only while a host of that network runs them',
  'finding.addon-late': 'apply the spec of the cluster again with drover apply -f SPEC, and watch the run',
  'finding.addon-late.why':
    'look at it with kubectl describe pod and kubectl logs; then run drover apply -f SPEC, which also restarts a failed Helm job',
  'finding.addon-changed':
    'to undo the change, run drover apply -f SPEC; to keep the change, put it into the spec first',
  'finding.addon-data': 'back up what you need before you approve this plan',
  'finding.longhorn-lacks':
    'run this on {host}: sudo apt install open-iscsi nfs-common (RHEL: sudo dnf install iscsi-initiator-utils nfs-utils), then sudo systemctl enable --now iscsid',
  'finding.longhorn-module':
    'install the extra modules of its kernel, on Ubuntu with: sudo apt install linux-modules-extra-$(uname -r)',
  'finding.longhorn-room': 'mount a larger disk with ext4 or XFS at /var/lib/longhorn on {host}',
  'finding.longhorn-multipath':
    'run this on {host} if no disk there has several paths: sudo systemctl disable --now multipathd.socket multipathd',
  'finding.longhorn-evicts': 'make sure that a host that stays has enough free disk space for them',
  'finding.longhorn-loses':
    "to keep them, get {hosts} Ready and uncordoned, and plan again; otherwise restore them from Longhorn's backups",
  'finding.longhorn-leaves': `back up what you need, then run: kubectl -n longhorn-system patch settings.longhorn.io deleting-confirmation-flag --type merge -p '{"value":"true"}'`,
  'finding.cidr-small': 'choose a larger range for {field}',
  'finding.same-address': 'give one of them another address, or set network.node to another network',
  'finding.endpoint':
    'set apiEndpoint to a DNS name that covers all servers, or to a floating IP; until then, drover kubeconfig CLUSTER --server HOST gives you one for another server',
  'finding.second-init': REPORT_A_BUG,
  'finding.two-seeds': REPORT_A_BUG,
  'finding.not-reachable': REPORT_A_BUG,
  'finding.agents-first': REPORT_A_BUG,
  'finding.not-first-last': REPORT_A_BUG,
  'finding.copies-stay':
    'nothing to do; list them with drover get backups {cluster}, delete one with drover snapshot delete {cluster} NAME',
  'finding.unasked-restore': REPORT_A_BUG,
  'finding.restore-absent':
    'turn them back on, or make sure they stay off permanently and name them after --without',
  'finding.restore-without':
    'make sure they are off before you approve; any that come back later are stopped, their data is moved to a rollback copy, and they join again',
  'finding.restore-late': 'nothing to do; the run waits for them at the end',
  'finding.restore-onto':
    'name {host} under servers in your own spec file too, with datastore: etcd if there were several servers; keep {gone} off, or run the uninstall script there first',
  'finding.restore-k3s': 'set k3s.version to {want} in your own spec file too',
  'finding.wrong-aside': REPORT_A_BUG,
  'finding.wrong-claim': REPORT_A_BUG,
  'finding.two-clusters': REPORT_A_BUG,
  'finding.firewall-backend': 'install the nftables package on {host}, or remove firewall from the spec',
  'finding.external-none':
    'correct network.external, or remove it if outsiders use the same interface as nodes',
  'finding.external-same': 'remove network.external, or set network.node to the network of another interface',
  'finding.firewall-outside':
    'run drover join-command and paste its output on {host}, or remove network.external from the spec',
  'finding.firewall-other':
    "turn that one off on {host}, or remove firewall from the spec; ufw, firewalld or iptables-persistent may stay if it's the only one and the Drover agent there is up to date",
  'finding.firewall-interfaces':
    'remove addresses that nobody needs from interfaces of {host}, or remove firewall from the spec',
  'finding.firewall-paper':
    'for a real SSH test, add a host in one of the firewall.admins networks, or run the coordinator in one',
  'finding.no-witness':
    'run drover apply -f SPEC --wait from a machine with an address in {admins}, so that the command itself can test them. Or add such a machine with `drover join-command`, or run the coordinator on it, and plan again. Or remove firewall from the spec',
  'finding.unguarded': 'run drover apply -f SPEC again',
  'finding.cut-off-ssh':
    'add the networks you work from to firewall.admins (and the port to firewall.ssh), or close the sessions',
  'finding.cut-off':
    'add { ports: [{port}], to: anyone } under firewall.expose, or add their addresses to firewall.admins',
  'finding.cut-off-later':
    'add { ports: [{port}], to: anyone } under firewall.expose, add their addresses to firewall.admins, or remove hosts that are permanently lost',
  'finding.coordinator-port':
    'if others need to reach it, add { ports: [{port}], to: anyone } under firewall.expose',
  'finding.operator': 'run drover apply -f SPEC --wait and keep it running until the run is done',
  'finding.unwitnessed': REPORT_A_BUG,
  'finding.two-firewalls': REPORT_A_BUG,
  'finding.no-snapshot':
    'fix that on {host}; Drover retries automatically, or take one now with drover snapshot now {cluster}',
  'finding.snapshot-late':
    'check with drover get hosts that a server is connected, then run drover snapshot now {cluster}',
  'finding.disk-fills':
    'run sudo k3s crictl rmi --prune on {host}, which removes images that nothing uses; if that is not enough, make the disk larger',
  'finding.disk-fills-old':
    'if you no longer need them, run this command on {host}; to remove unused images, run sudo k3s crictl rmi --prune',
  'finding.late-pods':
    "see why with kubectl describe pod; if the new k3s isn't the reason, fix or delete them",
  'finding.chart-stuck':
    'see why with kubectl logs job/helm-install-{chart} -n kube-system; k3s tries again automatically',
  'finding.run-fills': 'see what uses the space with sudo du -xh /run on {host}; add --inodes to count files',
  'finding.run-log':
    'see which probe fails with kubectl describe pod {pod} -n {namespace}, and correct it; the log is deleted when the pod is replaced',
  'finding.old-issuer': 'run drover rotate certificates {cluster}',
  'finding.dead-nodes': 'if their machines are permanently lost, run kubectl delete node {nodes}',
  'finding.line-ends': 'set k3s.version to {next} in the spec of {cluster} and apply it',
  'finding.token-ends': 'create the next one with drover token create --name {name} --role {role}',
  'finding.cluster-token-ends':
    'create the next one with drover token create --name {name} --role {role} --cluster {cluster}',
  'finding.admin-token-ends':
    'on the coordinator, create the next one with sudo drover-coordinator recover --owner {name}',
  'finding.task-failing':
    'fix the cause, and Drover retries within ten minutes; drover get tasks shows the last error',
  'finding.no-recovery-key': 'create one with drover backup key create',
  'finding.signing-key-staged':
    'wait for the backup, or on the coordinator, skip it with sudo drover-coordinator rotate signing --now',
  'finding.signing-key-ready': 'on the coordinator, run sudo systemctl restart drover-coordinator',
  'finding.own-certificate-ends':
    'on the coordinator, run sudo drover-coordinator rotate tls and restart the service',
  'finding.flapping':
    'look at its power, memory and network; drover logs {host} says why its Drover agent lost the connection, drover check host {host} tests the rest',
  'finding.fewer-servers':
    "drover get members {cluster} shows which one is missing; bring it back, or if it's permanently lost, run drover replace host HOST",
  'finding.certificates-end':
    'run drover rotate certificates CLUSTER; drover get certificates shows which hosts need it. With upgrade.window in the spec, Drover does that automatically',
  'finding.certificates-expired': 'run drover rotate certificates {cluster}',
  'finding.renewal-blocked':
    'fix that, and Drover tries again in the upgrade window; or renew them now: drover rotate certificates {cluster}',
  'finding.ca-ends': 'run drover rotate ca {cluster}',
  'finding.copies-refused':
    'nothing to do if you want it so; otherwise allow snapshot.copy on {host}, and Drover backs them up within a day',
  'finding.even': 'add or remove one server, or give your reason in servers.accept.even',
  'finding.to-etcd': 'apply when you can do without the API for 10 s; pods keep running',
  'finding.to-etcd-unknown':
    "check that its Drover agent is connected and has the coordinator's version, then plan again",
  'finding.to-sqlite': 'set datastore to etcd',
  'finding.rtt':
    'choose servers that are closer together and make distant hosts agents, or give your reason in servers.accept.distance',
  'finding.etcd-timing':
    'expect an occasional leader election while a disk or link is slow, or choose faster hosts as servers',
  'finding.to-etcd-wrong': REPORT_A_BUG,
  'finding.to-etcd-uncopied': REPORT_A_BUG,
  'finding.to-etcd-no-snapshot': REPORT_A_BUG,
  'finding.early-join': REPORT_A_BUG,
  'finding.join-api-down': REPORT_A_BUG,
  'finding.promoter': REPORT_A_BUG,
  'finding.quorum': REPORT_A_BUG,
}

const isFinding = (code: MessageCode): code is FindingCode => Object.hasOwn(FINDING_REMEDIES, code)

/** Returns the formatted remedy for a finding, or null if the message is not a finding. */
export const remedyFor = ({ code, args, nextStep: given }: Message): string | null =>
  isFinding(code) ? fillTemplate(FINDING_REMEDIES[code], args) : (given ?? null)
