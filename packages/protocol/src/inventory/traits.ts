import * as z from 'zod'
import { foundFilesSchema } from '../k3s/spec-files.ts'

/** A server reports this many sets of hosts that hold a Longhorn volume's replicas, the smallest first. */
export const MAX_LONGHORN_GROUPS = 64

const shortText = z.string().max(200)

/** The vendors whose GPUs pods can use, most widely supported first. */
export const GPU_VENDORS = ['nvidia', 'amd', 'intel'] as const
export type GpuVendor = (typeof GPU_VENDORS)[number]

/**
 * Host properties that commonly cause problems for k3s. Every field is optional, because an agent omits what
 * it can't determine or is too old to know. A missing field never fails a check.
 */
export const HostTraitsSchema = z.strictObject({
  controllers: z.array(z.string().max(32)).max(32).describe('cgroup controllers that are on').optional(),
  bootLine: z
    .string()
    .max(64)
    .describe("the file with the kernel's command line, where people change it")
    .optional(),
  readOnly: z.array(shortText).max(16).describe('folders of k3s that nobody can write to').optional(),
  data: z
    .strictObject({ point: shortText, noexec: z.boolean() })
    .describe("the mount that k3s's data is or will be on")
    .optional(),
  mounts: z
    .array(
      z.strictObject({
        point: shortText,
        filesystem: z.string().max(32),
        freeMb: z.int().min(0),
        noexec: z.boolean(),
        readOnly: z.boolean(),
      }),
    )
    .max(32)
    .describe('the disks that another data folder may be on')
    .optional(),
  binFolder: z
    .literal('/opt/bin')
    .describe("where k3s's programs are or go; absent: /usr/local/bin")
    .optional(),
  cgroupV1AllowedBy: shortText
    .describe("a file outside the spec that sets the kubelet's fail-cgroupv1=false")
    .optional(),
  container: z
    .strictObject({
      kind: z.string().max(32).describe('as systemd names it, such as lxc'),
      kmsg: z.boolean().describe('/dev/kmsg can be read'),
      lockedSysctls: z
        .array(z.string().max(64))
        .max(16)
        .describe("sysctls that the kubelet has to change, and can't"),
      userNamespace: z
        .strictObject({ isAllowed: z.boolean().describe('a file on the host sets KubeletInUserNamespace') })
        .describe('absent: the container is privileged')
        .optional(),
    })
    .describe("absent: the host isn't a container, or has all that the kubelet needs")
    .optional(),
  zfs: z.string().max(64).describe('the version of the ZFS module, if it is loaded').optional(),
  fapolicyd: z
    .strictObject({ allowed: z.array(shortText).max(64).describe('folders whose programs anybody may run') })
    .describe("absent: fapolicyd doesn't enforce")
    .optional(),
  selinux: z
    .strictObject({ enforcing: z.boolean(), policy: z.boolean().describe("k3s's own policy is installed") })
    .optional(),
  cloudSetup: z.array(z.string().max(64)).max(4).describe('units of nm-cloud-setup that are on').optional(),
  inotify: z
    .strictObject({ instances: z.int().min(0), watches: z.int().min(0) })
    .describe('what one user may have at most')
    .optional(),
  swapMb: z.int().min(0).describe('0: none is on').optional(),
  hostname: z
    .strictObject({ name: z.string().max(253), resolves: z.boolean() })
    .describe("the host's own name, and whether the host finds an address for it")
    .optional(),
  kubernetes: z.array(shortText).max(16).describe('traces of a Kubernetes other than k3s').optional(),
  managers: z
    .array(z.string().max(200))
    .max(16)
    .describe('what else upgrades the k3s that runs on the host')
    .optional(),
  pinnedTemplates: z
    .array(shortText)
    .max(4)
    .describe("templates of containerd's settings that name folders of one k3s release")
    .optional(),
  run: z
    .strictObject({
      mb: z.int().min(0),
      freeMb: z.int().min(0),
      files: z.int().min(0).describe('how many it can hold; 0: any number'),
      freeFiles: z.int().min(0),
      log: z
        .strictObject({ pod: z.string().max(320), mb: z.int().min(1) })
        .describe('the largest log that runc writes of a container there')
        .optional(),
    })
    .describe('/run, where it is a file system in memory')
    .optional(),
  oldData: z
    .strictObject({
      releases: z
        .strictObject({ mb: z.int().min(0), folders: z.array(z.string().max(64)).max(8) })
        .describe('unpacked releases of k3s that are no longer used'),
      etcdMb: z.int().min(0).describe('data of etcd from before a reset'),
      certificatesMb: z.int().min(0).describe('certificates from before a rotation'),
      imagesMb: z.int().min(0).describe('container images, as they were downloaded'),
    })
    .describe('what k3s keeps on its disk beside what it works with')
    .optional(),
  stuckCharts: z
    .array(shortText)
    .max(16)
    .describe('charts that k3s tries to install in vain, as a server of the cluster sees it')
    .optional(),
  foreignIngressClass: z
    .boolean()
    .describe("the IngressClass traefik exists, and neither k3s's nor Drover's chart made it")
    .optional(),
  editedManifests: z
    .array(shortText)
    .max(16)
    .describe('manifests that k3s brings, and that a user changed since k3s last started')
    .optional(),
  k3sFiles: z.lazy(foundFilesSchema).describe("what is in the folders where a spec's files go").optional(),
  volumeTools: z
    .strictObject({
      iscsid: z.boolean().describe('it runs'),
      nfs: z.boolean().describe('NFS can be mounted'),
      multipathd: z.boolean().describe('it runs, and may take disks that appear'),
      freeMb: z.int().min(0).describe('on the disk of /var/lib/longhorn').optional(),
      sizeMb: z.int().min(0).describe('of that disk').optional(),
      encryption: z.boolean().describe('cryptsetup and dmsetup are installed').optional(),
      initiator: z
        .string()
        .max(223)
        .nullable()
        .describe('the iSCSI initiator name; null: it has none')
        .optional(),
    })
    .describe('what volumes over the network need of the host')
    .optional(),
  dhcpRanges: z
    .array(z.string().max(31))
    .max(32)
    .describe('what a DHCP server on the host gives out, each as 10.0.0.100-10.0.0.200')
    .optional(),
  cloud: z
    .string()
    .max(32)
    .describe("its cloud, where that is one whose network doesn't pass ARP")
    .optional(),
  gpus: z
    .array(z.enum(GPU_VENDORS))
    .max(3)
    .describe('who made its GPUs, without those that can only show a picture')
    .optional(),
  gpuDrivers: z
    .array(
      z.strictObject({
        vendor: z.enum(GPU_VENDORS),
        driver: z.string().max(64).nullable().describe('null: no driver has taken the GPU'),
      }),
    )
    .max(16)
    .describe('the kernel drivers of the GPUs on its PCI bus')
    .optional(),
  gpuPlugins: z
    .array(z.enum(GPU_VENDORS))
    .max(3)
    .describe('whose GPUs a device plugin or DRA driver offers to the kubelet')
    .optional(),
  nvidia: z
    .strictObject({
      runtime: z.boolean().describe('nvidia-container-runtime is installed'),
      known: z.boolean().optional().describe('k3s found it when it last started; absent: it never has'),
    })
    .optional(),
  pageKb: z.int().min(1).describe('the size of memory pages').optional(),
  volumes: z
    .strictObject({ count: z.int().min(0), names: z.array(shortText).max(32) })
    .describe("volumes with data that is on the host's own disk alone, the first of them by claim")
    .optional(),
  longhornVolumes: z
    .array(
      z.strictObject({
        nodes: z.array(z.string().max(253)).min(1).max(8),
        count: z.int().min(1),
        names: z.array(shortText).max(5),
      }),
    )
    .max(MAX_LONGHORN_GROUPS)
    .describe(
      "Longhorn's volumes by the Nodes that have their healthy replicas, as a server of the cluster sees them",
    )
    .optional(),
})
export type HostTraits = z.infer<typeof HostTraitsSchema>
