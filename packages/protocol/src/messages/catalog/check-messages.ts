import type { FindingCondition, FindingDefinition } from './definition.ts'

/**
 * The texts of one host check. A plan prints `is` followed by `why`. `fix` is printed after "next:" and
 * includes the command if there is one.
 */
export type HostCheckText = {
  /** The check's name, as shown in the list of passed checks. */
  readonly about: string
  /** The problem on a host that fails the check. */
  readonly is: string
  /** The consequence for k3s. */
  readonly why: string
  readonly fix: string
  /**
   * The step that fixes the problem automatically when the next plan is applied. Omitted if the operator must
   * fix it.
   */
  readonly step?: `${string}.${string}`
  /**
   * Set for a check that fails on so many hosts that plans don't mention it. It is shown only when a user
   * asks for a host's checks.
   */
  readonly isCommon?: true
  readonly condition?: FindingCondition
}

/** The preflight checks for installing k3s on a host, in display order. */
export const HOST_CHECKS = {
  'finding.controllers': {
    about: 'cgroup controllers',
    is: '{host} runs without the cgroup controller {missing}',
    why: "k3s won't start without it",
    fix: 'run this on {host}, then reboot it: {command}',
  },
  'finding.cgroup': {
    about: 'cgroup version',
    is: '{host} uses cgroup v1',
    why: 'Kubernetes 1.35 and later refuse it unless the kubelet has fail-cgroupv1=false',
    fix: 'boot {host} with cgroup v2 (systemd.unified_cgroup_hierarchy=1), or put this in the spec: {setting}',
  },
  'finding.modules': {
    about: 'kernel modules',
    is: "the kernel of {host} doesn't have {missing}",
    why: "without it pods can't run or reach each other",
    fix: 'run this on {host}, then reboot it: sudo apt install linux-modules-extra-$(uname -r), on a Raspberry Pi with Ubuntu sudo apt install linux-modules-extra-raspi, or sudo dnf install kernel-modules-extra',
  },
  'finding.kmsg': {
    about: '/dev/kmsg in a container',
    is: "{host} is a container ({kind}) that can't read /dev/kmsg",
    why: 'the kubelet exits without it',
    fix: 'pass the device in and restart the container. On Proxmox and LXC, add "lxc.mount.entry = /dev/kmsg dev/kmsg none bind,create=file" and "lxc.cgroup2.devices.allow = c 1:11 rwm" to its config. On Incus, run: incus config device add {host} kmsg unix-char path=/dev/kmsg',
  },
  'finding.proc-sys': {
    about: '/proc/sys in a container',
    is: '{host} is a container ({kind}) with a read-only /proc/sys',
    why: "the kubelet exits if it can't set {settings}",
    fix: "run this on the machine that runs the container: printf '%s\\n' {settings} | sudo tee /etc/sysctl.d/90-kubelet.conf && sudo sysctl --system",
  },
  'finding.user-namespace': {
    about: 'unprivileged container',
    is: '{host} is an unprivileged container ({kind})',
    why: "the kubelet exits if it can't read /dev/kmsg or set sysctls",
    fix: 'use a virtual machine, or put this in the spec: options: { kubelet-arg: [feature-gates=KubeletInUserNamespace=true] }',
  },
  'finding.memory': {
    about: 'memory',
    is: '{host} has {have} MB of memory; for the role {role} it needs {need} MB',
    why: 'pods may get killed',
    fix: 'expect it to be slow under load, or choose a host with more memory',
  },
  'finding.disk': {
    about: 'free disk space',
    is: '{host} has {free} MB free for k3s and needs {need} MB',
    why: 'on a full disk pods are evicted',
    fix: "free up space for k3s's data folder on {host}, set data-dir under options to a folder on a larger disk, or choose another host",
    condition: { type: 'DiskAvailable' },
  },
  'finding.read-only': {
    about: 'folders for k3s',
    is: '{folder} on {host} is read-only',
    why: "k3s can't be installed there",
    fix: 'make it writable (sudo mount -o remount,rw {folder}, if it is a mount of its own), or choose another host',
  },
  'finding.noexec': {
    about: 'programs on the data disk',
    is: '{point} on {host} is mounted with noexec',
    why: 'k3s runs its programs from there',
    fix: 'take noexec out of its line in /etc/fstab on {host}, then run: sudo mount -o remount,exec {point}',
  },
  'finding.filesystem': {
    about: 'file system of the data disk',
    is: "k3s's data folder on {host} is on {filesystem}",
    why: "containers can't be unpacked there",
    fix: 'mount a disk with ext4 or xfs at that folder on {host} (by default /var/lib/rancher), or set snapshotter: native under options, which takes more space',
  },
  'finding.zfs': {
    about: 'version of ZFS',
    is: "k3s's data folder on {host} is on ZFS {version}",
    why: "overlayfs needs ZFS 2.2 or newer, so containers can't be unpacked there",
    fix: 'upgrade ZFS, mount a disk or zvol with ext4 or xfs at that folder on {host} (by default /var/lib/rancher), or set snapshotter: native under options, which takes more space',
  },
  'finding.latency': {
    about: 'disk latency',
    is: 'the disk of {host} is slow: its fsync p99 is {us/1000} ms',
    why: 'every change in the cluster waits for it',
    fix: 'choose a server with a faster disk, or expect a slow API',
  },
  'finding.clock': {
    about: 'clock',
    is: 'the clock on {host} is off by {offset/ms}',
    why: 'certificates of other hosts may not be valid there yet',
    fix: 'turn on NTP: run timedatectl set-ntp true on {host}',
    condition: { type: 'ClockSynchronized' },
  },
  'finding.clock-apart': {
    about: 'clocks of the servers',
    is: 'the clocks on {host} and {other} are {ms} ms apart',
    why: 'etcd warns above 1000 ms, and leases end too early or too late',
    fix: 'turn on NTP: run timedatectl set-ntp true on both',
    condition: { type: 'ClockSynchronized' },
  },
  'finding.hostname': {
    about: "the host's own name",
    is: "{host} can't find an address for its own name, {name}",
    why: 'sudo and programs that ask for it wait for DNS each time',
    fix: 'run this on {host}: echo "127.0.1.1 {name}" | sudo tee -a /etc/hosts',
  },
  'finding.selinux': {
    about: 'SELinux',
    is: "SELinux is enforcing on {host}, without k3s's policy",
    why: 'it may stop containers from starting or from accessing their files',
    fix: 'install the package k3s-selinux on {host}, from rpm.rancher.io: docs.k3s.io/advanced#selinux-support has the command',
  },
  'finding.selinux-folder': {
    about: 'SELinux labels of other folders',
    is: "SELinux is enforcing on {host}, and k3s's policy doesn't cover {folder}",
    why: 'containers may be denied their files',
    fix: 'mount the disk at {standard} instead, or run this on {host}: sudo semanage fcontext -a -e {standard} {folder} && sudo mkdir -p {folder} && sudo restorecon -R {folder}',
  },
  'finding.fapolicyd': {
    about: 'fapolicyd',
    is: 'fapolicyd is enforcing on {host}, without rules for k3s',
    why: 'it may stop k3s and its containers from running',
    fix: "run this on {host}: printf 'allow perm=any all : dir=%s\\n' {folders} | sudo tee -a /etc/fapolicyd/rules.d/35-drover.rules && sudo fagenrules --load && sudo systemctl restart fapolicyd",
  },
  'finding.cloud-setup': {
    about: 'nm-cloud-setup',
    is: 'nm-cloud-setup is enabled on {host}',
    why: 'its routing rules cut pods off from the network',
    fix: 'run this on {host}, then reboot it: sudo systemctl disable --now {units}',
  },
  'finding.firewall-in-charge': {
    about: 'other firewalls',
    is: 'another firewall is in charge on {host}: {other}',
    why: "unless it lets k3s's ports in, hosts can't join and pods can't reach each other",
    fix: '{command}; or open the ports that docs.k3s.io/installation/requirements lists',
  },
  'finding.cidr-overlap': {
    about: 'networks',
    is: '{field} {cidr} overlaps the network {network} of {host}',
    why: "pods couldn't reach what is there",
    fix: 'choose another range for {field}',
  },
  'finding.no-route': {
    about: 'default route',
    is: '{host} has no default route',
    why: "its own processes couldn't reach service addresses",
    fix: 'nothing to do, Drover adds one that only k3s uses',
    step: 'route.keep',
    isCommon: true,
  },
  'finding.inotify': {
    about: 'inotify limits',
    is: '{host} allows {instances} inotify instances per user',
    why: 'a few dozen pods can use that up; logs and kubelet then fail with "too many open files"',
    fix: 'run this on {host}: echo fs.inotify.max_user_instances=8192 | sudo tee /etc/sysctl.d/90-inotify.conf && sudo sysctl --system',
    isCommon: true,
  },
  'finding.page-size': {
    about: 'size of memory pages',
    is: '{host} has a kernel with pages of {kb} KiB',
    why: "images that expect 4 KiB, such as those with jemalloc, don't start there",
    fix: 'on a Raspberry Pi 5, run this on {host}, then reboot it: echo kernel=kernel8.img | sudo tee -a /boot/firmware/config.txt',
  },
  'finding.gpu-driver': {
    about: 'GPU driver',
    is: 'the {vendor} GPU of {host} needs the kernel driver {wanted}, but has {driver}',
    why: "pods can't use the GPU",
    fix: 'install {packages} on {host}, then reboot it; see docs/guides/gpus.md',
  },
  'finding.nvidia-runtime': {
    about: 'runtime for NVIDIA GPUs',
    is: '{host} has an NVIDIA GPU, but no nvidia-container-runtime',
    why: "pods can't use the GPU",
    fix: 'install the package nvidia-container-toolkit on {host}: docs.k3s.io/advanced#nvidia-container-runtime has the commands',
  },
  'finding.nvidia-restart': {
    about: 'k3s and the runtime for NVIDIA GPUs',
    is: "k3s on {host} doesn't know nvidia-container-runtime yet",
    why: 'it only looks for it when it starts, and this one was installed later',
    fix: 'run this on {host}: sudo systemctl restart {unit}',
  },
  'finding.gpu-plugin': {
    about: 'GPU device plugin',
    is: 'no device plugin offers the {vendor} GPU of {host} to Kubernetes',
    why: 'pods that ask for {resource} stay Pending',
    fix: "add {vendor}'s device plugin to the spec's addons, as docs/guides/gpus.md shows",
  },
  'finding.swap': {
    about: 'swap',
    is: '{host} has {mb} MB of swap on',
    why: 'k3s starts with it, but etcd and the API get slow when they are swapped out',
    fix: 'run this on {host}: sudo systemctl mask swap.target dphys-swapfile.service && sudo swapoff -a, and take any swap out of /etc/fstab; or keep it, if memory is short',
    isCommon: true,
  },
  'finding.web-port': {
    about: 'ports of Traefik',
    is: '{port} is already in use on {host}',
    why: 'Traefik gets every request to it from outside, on all hosts of the cluster',
    fix: 'stop what is listening there, or set disable: [traefik] under options',
  },
  'finding.used-port': {
    about: 'ports of k3s',
    is: '{port} is already in use on {host}',
    why: 'k3s needs it',
    fix: 'stop what is listening there, or choose another host',
  },
  'finding.foreign-k3s': {
    about: 'other k3s',
    is: "{host} has a k3s that Drover didn't install: {what}",
    why: 'a plan would install another one beside it',
    fix: 'to keep its cluster, name all its hosts in drover adopt NAME --from HOSTS; otherwise uninstall it on {host} with its own script, or choose another host',
  },
  'finding.other-kubernetes': {
    about: 'other Kubernetes',
    is: '{host} has another Kubernetes: {what}',
    why: 'the two would fight over ports, containers and packet rules',
    fix: 'remove it on {host} with {command}, or choose another host',
  },
} as const satisfies Readonly<Record<`finding.${string}`, HostCheckText>>

/** A host check's code, which is also the code of its finding. */
export type HostCheckCode = keyof typeof HOST_CHECKS

const definitionOf = ({ is, why, fix, condition }: HostCheckText): FindingDefinition => ({
  text: `${is}; ${why}`,
  fix,
  ...(condition === undefined ? {} : { condition }),
})

/** The finding that a plan shows for each failed host check. */
export const HOST_CHECK_MESSAGES = Object.fromEntries(
  Object.entries(HOST_CHECKS).map(([code, check]) => [code, definitionOf(check)]),
) as Readonly<Record<HostCheckCode, FindingDefinition>>
