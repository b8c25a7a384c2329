import type { LogComponent, LogLine } from '@drover/protocol'
import type { JournalEntry } from './log-entries.ts'

/**
 * The Kubernetes 1.36 source files that write log lines, by component. `*` is a wildcard, and libraries
 * shared by several components aren't listed.
 */
const SOURCE_FILES: readonly (readonly [component: LogComponent, names: string])[] = [
  [
    'kubelet',
    `kubelet* kuberuntime* remote_runtime remote_image pod_workers pod_container_* pod_devices pod_startup* podcertificate* nodeshutdown* status_manager
     eviction_manager container_manager* container_log_manager container_gc node_container_manager* qos_container* cgroup_manager*
     image_* cpu_* memory_* topology_* policy_static policy_none state_* stub allocation_manager prober* probe worker setters generic
     operation_* nestedpending* reconciler_common reconstruct* plugin_watcher plugin_manager csi_* dra_plugin* iscsi* fc* nfs
     attacher atomic_writer subpath_* empty_dir* projected secret downwardapi local volume_manager volume_linux volume_path_handler*
     disk_manager resizefs_linux quota_* cri_* cadvisor_* swap_util dns network_stats oom_watcher* userns_manager token_manager factory
     watch_based_manager mirror_client fs_resource* node_expander clustertrustbundle* desired_state_of_world evented scope*`,
  ],
  [
    'scheduler',
    `schedule_one* scheduler scheduling_queue eventhandlers framework binder volume_binding volume_zone dynamicresources dra_manager
     default_binder default_preemption backoff_queue active_queue nominator node_tree batch gangscheduling executor comparer dumper`,
  ],
  [
    'controller-manager',
    `pv_controller* pvc_protection* pv_protection* daemon_controller job_controller indexed_job* cronjob_* garbagecollector
     graph_builder disruption replica_set* replication_controller deployment_* stateful_set* range_allocator cidr_allocator
     attach_detach* namespaced_resources* namespace_controller endpoints_controller endpointslice_* endpointslicemirroring*
     resource_quota_* taint_eviction device_taint* timed_workers servicecidrs_controller horizontal expand_controller
     storageversionmigrator selinux_warning* tokens_controller serviceaccounts_controller legacy_serviceaccount* tokencleaner
     bootstrapsigner publisher cleaner certificate_controller ttl_controller ttlafterfinished* controller_utils vac_protection*
     clusterroleaggregation* topologycache controllermanager controller_descriptor pcrcleaner podgroup_*`,
  ],
  [
    'apiserver',
    `apf_* genericapiserver node_authorizer repair* storage_* alloc cidrallocator ipallocator dispatcher customresource_*
     crd* apiapproval* nonstructural* naming_controller establishing* peer* local_available* remote_available* apiservice_*
     autoregister* aggregator handler_discovery handler_proxy cacher cache_watcher watch_cache watch_progress watch_termination
     store compact streamtunnel queueset graph_populator system_namespaces* default_servicecidr* cluster_authentication_trust*
     maxinflight priority-and-fairness policy_source policy_dispatcher strategy instance apis admission webhook audit wrap
     writers finisher lease deleted_kinds corrupt_obj* get delete patch response transformer envelope
     handler cache timeout status`,
  ],
  // Logs can't be filtered by kube-proxy, flannel or the network policy controller, so their source files
  // count as k3s.
  [
    'k3s',
    `proxier server_linux ipset supported service_health proxy_health endpointslicecache servicechangetracker bounded_frequency*
     netlink_linux conntrack iptables cleanup vxlan* subnet kube network_policy* netpol`,
  ],
]

const SOURCE_FILE_PATTERNS = SOURCE_FILES.map(
  ([component, names]) =>
    [component, new RegExp(`^(?:${names.trim().split(/\s+/).join('|').replaceAll('*', '.*')})$`)] as const,
)

/**
 * Returns the Kubernetes component that a Go source file (named without `.go`) belongs to, or null if it
 * could be several.
 */
const componentOfSourceFile = (file: string): LogComponent | null =>
  SOURCE_FILE_PATTERNS.find(([, pattern]) => pattern.test(file))?.[0] ?? null

/**
 * Returns the components that may have written a log line, which is just one if the source is known. Info
 * lines from shared libraries count as `k3s`. Returns null for a continuation of the previous line.
 */
export const logComponentsOf = ({ writer, text }: JournalEntry): readonly LogComponent[] | null => {
  if (writer === 'systemd' || GO_RUNTIME_LINE.test(text)) return ['k3s']
  if (text.startsWith('{"level":')) return ['etcd']
  if (/^time="[^"]*" level=/.test(text)) return ['k3s']
  const [, file] = KLOG_HEADER.exec(text) ?? []
  if (file === undefined) return null
  const known = componentOfSourceFile(file)
  if (known !== null) return [known]
  if (writer === 'agent') return ['kubelet']
  return text.startsWith('I') ? ['k3s'] : SERVER_COMPONENTS
}

/** The klog line header: severity, date, time, thread and source file. */
const KLOG_HEADER = /^[IWEF]\d{4} \d\d:\d\d:\d\d\.\d+ +\d+ ([\w.-]+)\.go:\d+\]/

/** Output from Go itself, usually when the process crashes. */
const GO_RUNTIME_LINE = /^(?:panic: |fatal error: |goroutine \d+ |SIG[A-Z]+: |\d{4}\/\d\d\/\d\d )/

const SERVER_COMPONENTS: readonly LogComponent[] = ['apiserver', 'scheduler', 'controller-manager', 'kubelet']

/**
 * A stateful filter that takes journal entries newest first and returns the log lines that are complete so
 * far.
 */
export type LogFilter = (entry: JournalEntry) => readonly LogLine[]

/**
 * Creates a filter that picks one Kubernetes component's lines out of the k3s log. Entries arrive newest
 * first, so continuation lines are buffered until the line that starts their message arrives. Notices that
 * journald dropped messages always pass.
 */
export const createComponentFilter = (component: LogComponent): LogFilter => {
  let pending: readonly JournalEntry[] = []
  return (entry) => {
    if (entry.writer === 'journal') return [{ at: entry.at, text: entry.text, kind: 'gap' }]
    const components = logComponentsOf(entry)
    if (components === null) {
      pending = [...pending.slice(-MAX_PENDING_LINES), entry]
      return []
    }
    const lines = [...pending, entry]
    pending = []
    if (!components.includes(component)) return []
    const kind = components.length === 1 ? 'sure' : 'maybe'
    return lines.map(({ at, text }) => ({ at, text, kind }))
  }
}

const MAX_PENDING_LINES = 500
