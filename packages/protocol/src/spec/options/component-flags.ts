// The flags of the components that k3s embeds, from the source of Kubernetes v1.28 to v1.37 and etcd v3.6.
import { type Lifetime, parseLifetimes } from './lifetime.ts'

const LOGGING = `
  feature-gates log-flush-frequency log-json-info-buffer-size log-json-split-stream
  log-text-info-buffer-size+30 log-text-split-stream+30 logging-format v vmodule
`

const SERVING_FLAGS = `
  allow-metric-labels allow-metric-labels-manifest+29 bind-address cert-dir contention-profiling
  disable-http2-serving+31 disabled-metrics emulated-version+31 http2-max-streams-per-connection
  min-compatibility-version+35 permit-address-sharing permit-port-sharing profiling secure-port
  show-hidden-metrics-for-version tls-cert-file tls-cipher-suites tls-curve-preferences+36 tls-min-version
  tls-private-key-file tls-sni-cert-key
`

const API_CLIENT = `
  authentication-kubeconfig authentication-skip-lookup authentication-token-webhook-cache-ttl
  authentication-tolerate-lookup-failure authorization-always-allow-paths authorization-kubeconfig
  authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl client-ca-file
  kube-api-burst kube-api-content-type kube-api-qps kubeconfig leader-elect leader-elect-lease-duration
  leader-elect-renew-deadline leader-elect-resource-lock leader-elect-resource-name
  leader-elect-resource-namespace leader-elect-retry-period master requestheader-allowed-names
  requestheader-client-ca-file requestheader-extra-headers-prefix requestheader-group-headers
  requestheader-uid-headers+32 requestheader-username-headers
`

const CONTROLLERS = `
  allocate-node-cidrs allow-untagged-cloud cidr-allocator-type cluster-cidr cluster-name
  configure-cloud-routes controller-start-interval controllers enable-leader-migration
  external-cloud-volume-plugin leader-migration-config min-resync-period node-monitor-period
  node-sync-period route-reconciliation-period use-service-account-credentials
`

const API_SERVER = `
  admission-control admission-control-config-file advertise-address aggregator-reject-forwarding-redirect
  allow-privileged anonymous-auth api-audiences apiserver-count audit-log-batch-buffer-size
  audit-log-batch-max-size audit-log-batch-max-wait audit-log-batch-throttle-burst
  audit-log-batch-throttle-enable audit-log-batch-throttle-qps audit-log-compress audit-log-format
  audit-log-maxage audit-log-maxbackup audit-log-maxsize audit-log-mode audit-log-path
  audit-log-truncate-enabled audit-log-truncate-max-batch-size audit-log-truncate-max-event-size
  audit-log-version audit-policy-file audit-webhook-batch-buffer-size audit-webhook-batch-initial-backoff
  audit-webhook-batch-max-size audit-webhook-batch-max-wait audit-webhook-batch-throttle-burst
  audit-webhook-batch-throttle-enable audit-webhook-batch-throttle-qps audit-webhook-config-file
  audit-webhook-initial-backoff audit-webhook-mode audit-webhook-truncate-enabled
  audit-webhook-truncate-max-batch-size audit-webhook-truncate-max-event-size audit-webhook-version
  authentication-config+29 authentication-token-webhook-cache-ttl authentication-token-webhook-config-file
  authentication-token-webhook-version authorization-config+29 authorization-mode authorization-policy-file
  authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl
  authorization-webhook-config-file authorization-webhook-version client-ca-file cloud-config-33
  cloud-provider-33 coordinated-leadership-lease-duration+34 coordinated-leadership-renew-deadline+34
  coordinated-leadership-retry-period+34 cors-allowed-origins debug-socket-path default-watch-cache-size
  delete-collection-workers disable-admission-plugins egress-selector-config-file
  emulation-forward-compatible+33 enable-admission-plugins enable-aggregator-routing
  enable-bootstrap-token-auth enable-garbage-collector enable-logs-handler enable-priority-and-fairness
  encryption-provider-config encryption-provider-config-automatic-reload endpoint-reconciler-type etcd-cafile
  etcd-certfile etcd-compaction-interval etcd-count-metric-poll-period etcd-db-metric-poll-interval
  etcd-healthcheck-timeout etcd-keyfile etcd-prefix etcd-readycheck-timeout etcd-servers
  etcd-servers-overrides event-ttl external-hostname goaway-chance kubelet-certificate-authority
  kubelet-client-certificate kubelet-client-key kubelet-port kubelet-preferred-address-types
  kubelet-read-only-port kubelet-timeout kubernetes-service-node-port lease-reuse-duration-seconds
  livez-grace-period max-connection-bytes-per-sec max-mutating-requests-inflight max-requests-inflight
  min-request-timeout oidc-ca-file oidc-client-id oidc-groups-claim oidc-groups-prefix oidc-issuer-url
  oidc-required-claim oidc-signing-algs oidc-username-claim oidc-username-prefix peer-advertise-ip
  peer-advertise-port peer-ca-file proxy-client-cert-file proxy-client-key-file request-timeout
  requestheader-allowed-names requestheader-client-ca-file requestheader-extra-headers-prefix
  requestheader-group-headers requestheader-uid-headers+32 requestheader-username-headers runtime-config
  runtime-config-emulation-forward-compatible+33 service-account-extend-token-expiration
  service-account-issuer service-account-jwks-uri service-account-key-file service-account-lookup
  service-account-max-token-expiration service-account-signing-endpoint+32 service-account-signing-key-file
  service-cluster-ip-range service-node-port-range shutdown-delay-duration shutdown-send-retry-after
  shutdown-watch-termination-grace-period storage-backend storage-initialization-timeout+31 storage-media-type
  strict-transport-security-directives token-auth-file tracing-config-file watch-cache watch-cache-sizes
`

const CONTROLLER_MANAGER = `
  attach-detach-reconcile-sync-period cloud-config cloud-provider cluster-signing-cert-file
  cluster-signing-duration cluster-signing-key-file cluster-signing-kube-apiserver-client-cert-file
  cluster-signing-kube-apiserver-client-key-file cluster-signing-kubelet-client-cert-file
  cluster-signing-kubelet-client-key-file cluster-signing-kubelet-serving-cert-file
  cluster-signing-kubelet-serving-key-file cluster-signing-legacy-unknown-cert-file
  cluster-signing-legacy-unknown-key-file concurrent-cron-job-syncs concurrent-daemonset-syncs+32
  concurrent-deployment-syncs concurrent-device-taint-eviction-syncs+35 concurrent-disruption-syncs+37
  concurrent-endpoint-syncs concurrent-ephemeralvolume-syncs concurrent-gc-syncs
  concurrent-horizontal-pod-autoscaler-syncs concurrent-job-syncs concurrent-namespace-syncs
  concurrent-rc-syncs concurrent-replicaset-syncs concurrent-resource-quota-syncs
  concurrent-resourceclaim-syncs+36 concurrent-service-endpoint-syncs concurrent-serviceaccount-token-syncs
  concurrent-statefulset-syncs concurrent-ttl-after-finished-syncs
  concurrent-validating-admission-policy-status-syncs controller-shutdown-timeout+35
  disable-attach-detach-reconcile-sync disable-force-detach-on-timeout+30 enable-dynamic-provisioning
  enable-garbage-collector enable-hostpath-provisioner endpoint-updates-batch-period
  endpointslice-updates-batch-period flex-volume-plugin-dir
  horizontal-pod-autoscaler-cpu-initialization-period horizontal-pod-autoscaler-downscale-delay-31
  horizontal-pod-autoscaler-downscale-stabilization horizontal-pod-autoscaler-initial-readiness-delay
  horizontal-pod-autoscaler-sync-period horizontal-pod-autoscaler-tolerance
  horizontal-pod-autoscaler-upscale-delay-31 large-cluster-size-threshold
  legacy-service-account-token-clean-up-period max-endpoints-per-slice
  mirroring-concurrent-service-endpoint-syncs mirroring-endpointslice-updates-batch-period
  mirroring-max-endpoints-per-subset namespace-sync-period node-cidr-mask-size node-cidr-mask-size-ipv4
  node-cidr-mask-size-ipv6 node-eviction-rate node-monitor-grace-period node-startup-grace-period
  pv-recycler-increment-timeout-nfs pv-recycler-minimum-timeout-hostpath pv-recycler-minimum-timeout-nfs
  pv-recycler-pod-template-filepath-hostpath pv-recycler-pod-template-filepath-nfs
  pv-recycler-timeout-increment-hostpath pvclaimbinder-sync-period resource-quota-sync-period root-ca-file
  secondary-node-eviction-rate service-account-private-key-file service-cluster-ip-range
  terminated-pod-gc-threshold unhealthy-zone-threshold volume-host-allow-local-loopback-31
  volume-host-cidr-denylist-31
`

const CLOUD_CONTROLLER_MANAGER = `
  cloud-config cloud-provider concurrent-node-lifecycle-syncs+37 concurrent-node-status-updates+36
  concurrent-node-syncs concurrent-service-syncs node-status-update-frequency webhook-bind-address
  webhook-cert-dir webhook-disable-http2-serving+36 webhook-secure-port webhook-tls-cert-file
  webhook-tls-cipher-suites+36 webhook-tls-curve-preferences+36 webhook-tls-min-version+36
  webhook-tls-private-key-file webhook-tls-sni-cert-key+36 webhooks
`

const SCHEDULER = `
  config pod-max-in-unschedulable-pods-duration write-config-to
`

const KUBELET = `
  address allowed-unsafe-sysctls anonymous-auth application-metrics-count-limit-37
  authentication-token-webhook authentication-token-webhook-cache-ttl authorization-mode
  authorization-webhook-cache-authorized-ttl authorization-webhook-cache-unauthorized-ttl
  azure-container-registry-config-30 boot-id-file-37 bootstrap-kubeconfig cert-dir cgroup-driver cgroup-root
  cgroups-per-qos client-ca-file cloud-config-34 cloud-provider cluster-dns cluster-domain config config-dir
  container-hints-37 container-log-max-files container-log-max-size container-runtime-endpoint containerd-37
  containerd-namespace-37 contention-profiling cpu-cfs-quota cpu-cfs-quota-period cpu-manager-policy
  cpu-manager-policy-options cpu-manager-reconcile-period enable-controller-attach-detach
  enable-debugging-handlers enable-load-reader-37 enable-server enforce-node-allocatable event-burst event-qps
  event-storage-age-limit-37 event-storage-event-limit-37 eviction-hard eviction-max-pod-grace-period
  eviction-minimum-reclaim eviction-pressure-transition-period eviction-soft eviction-soft-grace-period
  exit-on-lock-contention experimental-allocatable-ignore-eviction experimental-mounter-path fail-cgroupv1+31
  fail-swap-on file-check-frequency global-housekeeping-interval-37 hairpin-mode healthz-bind-address
  healthz-port hostname-override housekeeping-interval http-check-frequency image-credential-provider-bin-dir
  image-credential-provider-config image-gc-high-threshold image-gc-low-threshold image-service-endpoint
  iptables-drop-bit-31 iptables-masquerade-bit-31 keep-terminated-pod-volumes-31 kernel-memcg-notification
  kube-api-burst kube-api-content-type kube-api-qps kube-reserved kube-reserved-cgroup kubeconfig
  kubelet-cgroups local-storage-capacity-isolation lock-file log-cadvisor-usage-37 machine-id-file-37
  make-iptables-util-chains manifest-url manifest-url-header max-open-files max-pods maximum-dead-containers
  maximum-dead-containers-per-container memory-manager-policy minimum-container-ttl-duration
  minimum-image-ttl-duration node-ip node-labels node-status-max-images node-status-update-frequency
  oom-score-adj pod-cidr pod-infra-container-image-35 pod-manifest-path pod-max-pids pods-per-core port
  protect-kernel-defaults provider-id qos-reserved read-only-port register-node register-schedulable-34
  register-with-taints registry-burst registry-qps reserved-cpus reserved-memory resolv-conf root-dir
  rotate-certificates rotate-server-certificates runonce runtime-cgroups runtime-request-timeout
  seccomp-default serialize-image-pulls storage-driver-buffer-duration-37 storage-driver-db-37
  storage-driver-host-37 storage-driver-password-37 storage-driver-secure-37 storage-driver-table-37
  storage-driver-user-37 streaming-connection-idle-timeout sync-frequency system-cgroups system-reserved
  system-reserved-cgroup tls-cert-file tls-cipher-suites tls-min-version tls-private-key-file
  topology-manager-policy topology-manager-policy-options topology-manager-scope volume-plugin-dir
  volume-stats-agg-period
`

const PROXY = `
  bind-address bind-address-hard-fail cleanup cluster-cidr config config-sync-period conntrack-max-per-core
  conntrack-min conntrack-tcp-be-liberal+29 conntrack-tcp-timeout-close-wait conntrack-tcp-timeout-established
  conntrack-udp-timeout+29 conntrack-udp-timeout-stream+29 detect-local-mode emulated-version
  healthz-bind-address healthz-port hostname-override init-only+29 iptables-localhost-nodeports
  iptables-masquerade-bit iptables-min-sync-period iptables-sync-period ipvs-exclude-cidrs
  ipvs-min-sync-period ipvs-scheduler ipvs-strict-arp ipvs-sync-period ipvs-tcp-timeout ipvs-tcpfin-timeout
  ipvs-udp-timeout kube-api-burst kube-api-content-type kube-api-qps kubeconfig masquerade-all master
  metrics-bind-address metrics-port nodeport-addresses oom-score-adj pod-bridge-interface
  pod-interface-name-prefix profiling proxy-mode proxy-port-range-31 show-hidden-metrics-for-version
  write-config-to
`

const ETCD = `
  advertise-client-urls auth-token auth-token-ttl auto-compaction-mode auto-compaction-retention
  backend-batch-interval backend-batch-limit backend-bbolt-freelist-type bcrypt-cost
  bootstrap-defrag-threshold-megabytes cipher-suites client-transport-security compact-hash-check-time
  compaction-batch-limit compaction-sleep-interval corrupt-check-time cors data-dir discovery-37
  discovery-config discovery-proxy-37 discovery-srv discovery-srv-name distributed-tracing-address
  distributed-tracing-instance-id distributed-tracing-sampling-rate distributed-tracing-service-name
  downgrade-check-time election-timeout enable-distributed-tracing enable-grpc-gateway enable-log-rotation
  enable-pprof experimental-bootstrap-defrag-threshold-megabytes-37 experimental-compact-hash-check-enabled-37
  experimental-compact-hash-check-time-37 experimental-compaction-batch-limit-37
  experimental-compaction-sleep-interval-37 experimental-corrupt-check-time-37
  experimental-distributed-tracing-address-37 experimental-distributed-tracing-instance-id-37
  experimental-distributed-tracing-sampling-rate-37 experimental-distributed-tracing-service-name-37
  experimental-downgrade-check-time-37 experimental-enable-distributed-tracing-37
  experimental-enable-lease-checkpoint-37 experimental-enable-lease-checkpoint-persist-37
  experimental-initial-corrupt-check-37 experimental-memory-mlock-37
  experimental-peer-skip-client-san-verification-37 experimental-snapshot-catch-up-entries-37
  experimental-stop-grpc-service-on-defrag-37 experimental-txn-mode-write-with-shared-buffer-37
  experimental-warning-apply-duration-37 experimental-warning-unary-request-duration-37
  experimental-watch-progress-notify-interval-37 feature-gates force-new-cluster
  grpc-additional-server-options grpc-keepalive-interval grpc-keepalive-min-time grpc-keepalive-timeout
  heartbeat-interval host-whitelist initial-advertise-peer-urls initial-cluster initial-cluster-state
  initial-cluster-token initial-election-tick-advance listen-client-http-urls listen-client-urls
  listen-metrics-urls listen-peer-urls log-format log-level log-outputs log-rotation-config-json logger
  max-concurrent-streams max-learners max-request-bytes max-snapshots max-txn-ops max-wals memory-mlock
  metrics name peer-transport-security pre-vote quota-backend-bytes self-signed-cert-validity
  snapshot-catchup-entries snapshot-count socket-options strict-reconfig-check tls-max-version tls-min-version
  unsafe-no-fsync v2-deprecation wal-dir warning-apply-duration warning-unary-request-duration
  watch-progress-notify-interval
`

const HELM_CONTROLLER = `
  controller-name debug debug-level default-job-image job-cluster-role job-resources job-tolerations
  kubeconfig master-url namespace node-name pprof-port threads
`

const CONTROL_LOOP = LOGGING + SERVING_FLAGS + API_CLIENT

/** The known flags of each option that passes arguments to a component. */
export const COMPONENT_FLAGS: Readonly<Record<string, ReadonlyMap<string, Lifetime>>> = {
  'etcd-arg': parseLifetimes(ETCD),
  'helm-controller-arg': parseLifetimes(HELM_CONTROLLER),
  'kube-apiserver-arg': parseLifetimes(LOGGING + SERVING_FLAGS + API_SERVER),
  'kube-cloud-controller-manager-arg': parseLifetimes(CONTROL_LOOP + CONTROLLERS + CLOUD_CONTROLLER_MANAGER),
  'kube-controller-manager-arg': parseLifetimes(CONTROL_LOOP + CONTROLLERS + CONTROLLER_MANAGER),
  'kube-proxy-arg': parseLifetimes(LOGGING + PROXY),
  'kube-scheduler-arg': parseLifetimes(CONTROL_LOOP + SCHEDULER),
  'kubelet-arg': parseLifetimes(LOGGING + KUBELET),
}

/**
 * The API server doesn't start if `enable-admission-plugins` or `disable-admission-plugins` names one of
 * these.
 */
export const REMOVED_ADMISSION_PLUGINS: ReadonlyMap<string, Lifetime> = parseLifetimes(`
  JobValidation-37 PersistentVolumeLabel-31 PodGroupWorkloadExists-37 PodSecurityPolicy-25
  SecurityContextDeny-30
`)

/**
 * The API server doesn't start if `runtime-config` names one of these removed API versions, even to disable
 * it.
 */
export const REMOVED_RUNTIME_CONFIG: ReadonlyMap<string, Lifetime> = parseLifetimes(`
  autoscaling/v2beta1-36 autoscaling/v2beta2-36 coordination.k8s.io/v1alpha1-32
  flowcontrol.apiserver.k8s.io/v1alpha1-29 networking.k8s.io/v1alpha1-34 resource.k8s.io/v1alpha2-31
  scheduling.k8s.io/v1alpha1-36 scheduling.k8s.io/v1alpha2-37 storagemigration.k8s.io/v1alpha1-35
`)

/** The options that k3s itself has removed, or has announced to remove. */
export const REMOVED_K3S_OPTIONS: ReadonlyMap<string, Lifetime> = parseLifetimes(`
  disable-selinux-26 docker-39 multi-cluster-cidr-29 no-deploy-26 no-flannel-26
`)
