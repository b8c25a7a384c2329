// The feature gates of Kubernetes v1.36, from its versioned feature list.
import { compareK3sVersions } from '../../k3s/version.ts'

const names = (text: string): readonly string[] => text.trim().split(/\s+/)

const UNLOCKED = names(`
  APIResponseCompression APIServerIdentity APIServingWithRoutine AllAlpha AllBeta AllowDNSOnlyNodeCSR
  AllowInsecureKubeletCertificateSigningRequests AllowParsingUserUIDFromCertAuth AllowServiceExternalIPs
  AllowUnsafeMalformedObjectDeletion AtomicFIFO AuthorizePodWebsocketUpgradeCreatePermission
  CBORServingAndStorage CPUManagerPolicyAlphaOptions CPUManagerPolicyBetaOptions
  CRDObservedGenerationTracking CRIListStreaming CSIVolumeHealth ChangeContainerStatusOnKubeletRestart
  ClearingNominatedNodeNameAfterBinding ClientsAllowCARotation ClientsAllowCBOR ClientsAllowTLSCacheGC
  ClientsPreferCBOR CloudControllerManagerWatchBasedRoutesReconciliation CloudControllerManagerWebhook
  ClusterTrustBundle ClusterTrustBundleProjection ComponentFlagz ComponentStatusz
  ConcurrentWatchObjectDecode ConstrainedImpersonation ContainerCheckpoint ContainerRestartRules
  ContainerStopSignals ContextualLogging ControllerManagerReleaseLeaderElectionLockOnExit
  CoordinatedLeaderElection CrossNamespaceVolumeDataSource CustomCPUCFSQuotaPeriod DRAConsumableCapacity
  DRADeviceBindingConditions DRADeviceTaintRules DRADeviceTaints DRAExtendedResource DRAListTypeAttributes
  DRANodeAllocatableResources DRAPartitionableDevices DRAPrioritizedList DRAResourceClaimDeviceStatus
  DRAResourceClaimGranularStatusAuthorization DRAResourcePoolStatus DRASchedulerFilterTimeout
  DRAWorkloadResourceClaims DeclarativeValidationBeta DeclarativeValidationTakeover
  DeploymentReplicaSetTerminatingReplicas DetectCacheInconsistency DisableCPUQuotaWithExclusiveCPUs EnvFiles
  EventedPLEG ExtendWebSocketsToKubelet GangScheduling GenericWorkload GracefulNodeShutdown
  GracefulNodeShutdownBasedOnPodPriority HPAConfigurableTolerance HPAScaleToZero HostnameOverride
  ImageVolumeWithDigest InOrderInformers InOrderInformersBatchProcess
  InPlacePodLevelResourcesVerticalScaling InPlacePodVerticalScalingExclusiveCPUs
  InPlacePodVerticalScalingExclusiveMemory InPlacePodVerticalScalingInitContainers InformerResourceVersion
  KMSv1 KubeletCrashLoopBackOffMax KubeletEnsureSecretPulledImages KubeletInUserNamespace
  KubeletPodResourcesListUseActivePods KubeletRegistrationGetOnExistsOnly KubeletSeparateDiskGC
  KubeletServiceAccountTokenForCredentialProviders ListFromCacheSnapshot
  LocalStorageCapacityIsolationFSQuotaMonitoring LoggingAlphaOptions LoggingBetaOptions
  ManifestBasedAdmissionControlConfig MatchLabelKeysInPodTopologySpread
  MatchLabelKeysInPodTopologySpreadSelectorMerge MaxUnavailableStatefulSet MemoryQoS MutablePVNodeAffinity
  MutablePodResourcesForSuspendedJobs MutableSchedulingDirectivesForSuspendedJobs MutatingAdmissionPolicy
  NativeHistograms NodeDeclaredFeatures NominatedNodeNameForExpectation OpenAPIEnums OpportunisticBatching
  PLEGOnDemandRelist PersistentVolumeClaimUnusedSinceTime PodAndContainerStatsFromCRI PodCertificateRequest
  PodDeletionCost PodLevelResourceManagers PodLevelResources PodLogsQuerySplitStreams
  PodReadyToStartContainersCondition PodTopologyLabelsAdmission PodsAPI PortForwardWebsockets
  PreventStaticPodAPIReferences QOSReserved ReduceDefaultCrashLoopBackOffDecay RelaxedServiceNameValidation
  ReloadKubeletClientCAFile ReloadKubeletServerCertificateFile RemoteRequestHeaderUID ResourceHealthStatus
  ResourceHealthStatusMessage RestartAllContainersOnContainerExits RotateKubeletServerCertificate
  RuntimeClassInImageCriApi SELinuxMount SchedulerAsyncAPICalls SchedulerAsyncPreemption
  SchedulerPopFromBackoffQ ServiceAccountNodeAudienceRestriction ServiceCIDRStatusFieldWiping
  ShardedListAndWatch SizeBasedListCostEstimate StaleControllerConsistencyDaemonSet
  StaleControllerConsistencyJob StaleControllerConsistencyReplicaSet StaleControllerConsistencyStatefulSet
  StatefulSetSemanticRevisionComparison StorageCapacityScoring StorageNamespaceIndex StorageVersionAPI
  StorageVersionHash StorageVersionMigrator StrictIPCIDRValidation
  StructuredAuthenticationConfigurationEgressSelector StructuredAuthenticationConfigurationJWKSMetrics
  TaintTolerationComparisonOperators TokenRequestServiceAccountUIDValidation TopologyAwareWorkloadScheduling
  TopologyManagerPolicyAlphaOptions TopologyManagerPolicyBetaOptions TranslateStreamCloseWebsocketRequests
  UnauthenticatedHTTP2DOSMitigation UnknownVersionInteroperabilityProxy UnlockWhileProcessingFIFO
  UserNamespacesHostNetworkSupport VolumeLimitScaling WatchCacheInitializationPostStartHook WatchList
  WatchListClient WindowsCPUAndMemoryAffinity WindowsGracefulNodeShutdown WindowsHostNetwork
  WorkloadAwarePreemption WorkloadWithJob
`)

/** The gates that a release locked to one value. */
const LOCKED = [
  {
    from: 'v1.30',
    to: true,
    gates: names(`
      PodSchedulingReadiness
    `),
  },
  {
    from: 'v1.31',
    to: true,
    gates: names(`
      LogarithmicScaleDown
    `),
  },
  {
    from: 'v1.32',
    to: true,
    gates: names(`
      CustomResourceFieldSelectors RetryGenerateName ServiceAccountTokenJTI
      ServiceAccountTokenNodeBindingValidation ServiceAccountTokenPodNodeInfo TopologyManagerPolicyOptions
    `),
  },
  {
    from: 'v1.33',
    to: true,
    gates: names(`
      AnyVolumeDataSource BtreeWatchCache CPUManagerPolicyOptions CRDValidationRatcheting
      JobBackoffLimitPerIndex JobSuccessPolicy MatchLabelKeysInPodAffinity NFTablesProxyMode
      NodeInclusionPolicyInPodTopologySpread RecursiveReadOnlyMounts ServiceAccountTokenNodeBinding
      SidecarContainers
    `),
  },
  {
    from: 'v1.34',
    to: true,
    gates: names(`
      APIServerTracing AnonymousAuthConfigurableEndpoints AuthorizeNodeWithSelectors AuthorizeWithSelectors
      ConsistentListFromCache JobPodReplacementPolicy KubeletCgroupDriverFromCRI KubeletTracing
      MultiCIDRServiceAllocator NodeSwap OrderedNamespaceDeletion PodLifecycleSleepAction
      PodLifecycleSleepActionAllowZero RecoverVolumeExpansionFailure RelaxedDNSSearchValidation
      RelaxedEnvironmentVariableValidation ResilientWatchCacheInitialization SchedulerQueueingHints
      SeparateTaintEvictionController StreamingCollectionEncodingToJSON
      StreamingCollectionEncodingToProtobuf StructuredAuthenticationConfiguration WinDSR WinOverlay
    `),
  },
  {
    from: 'v1.35',
    to: false,
    gates: names(`
      AllowOverwriteTerminationGracePeriodSeconds
    `),
  },
  {
    from: 'v1.35',
    to: true,
    gates: names(`
      AggregatedDiscoveryRemoveBetaType DisableAllocatorDualWrite DynamicResourceAllocation ExecProbeTimeout
      ImageMaximumGCAge InPlacePodVerticalScaling JobManagedBy PodObservedGenerationTracking
      PreferSameTrafficDistribution SupplementalGroupsPolicy SystemdWatchdog
    `),
  },
  {
    from: 'v1.36',
    to: false,
    gates: names(`
      GitRepoVolumeDriver SeparateCacheWatchRPC
    `),
  },
  {
    from: 'v1.36',
    to: true,
    gates: names(`
      CSIServiceAccountTokenSecrets DRAAdminAccess DeclarativeValidation DisableNodeKubeProxyVersion
      ExternalServiceAccountTokenSigner ImageVolume KubeletFineGrainedAuthz KubeletPSI
      KubeletPodResourcesDynamicResources KubeletPodResourcesGet MutableCSINodeAllocatableCount NodeLogQuery
      ProcMountType SELinuxChangePolicy SELinuxMountReadWriteOncePod UserNamespacesSupport
      VolumeAttributesClass
    `),
  },
] as const

export const FEATURE_GATES: readonly string[] = [...UNLOCKED, ...LOCKED.flatMap(({ gates }) => gates)]

/** Splits the value of `feature-gates` into each gate and its value as written. */
export const parseFeatureGates = (pairs: string): readonly (readonly [gate: string, value: string])[] =>
  pairs
    .split(',')
    .filter((pair) => pair.trim() !== '')
    .map((pair) => {
      const [gate = '', value = ''] = pair.split('=')
      return [gate.trim(), value.trim()]
    })

const gateError = ([gate, value]: readonly [string, string], version: string): string | null => {
  if (!/^(?:[tT]rue|[fF]alse|TRUE|FALSE|[tTfF01])$/.test(value))
    return `${gate} needs a value: type ${gate}=true`
  const isOn = /^[tT1]/.test(value)
  const lock = LOCKED.find(({ gates }) => gates.includes(gate))
  return lock === undefined || lock.to === isOn || compareK3sVersions(version, `${lock.from}.0+k3s0`) < 0
    ? null
    : `${gate} can't be turned ${isOn ? 'on' : 'off'} since Kubernetes ${lock.from}: k3s wouldn't start`
}

/** Returns why this k3s version wouldn't start with these `Gate=bool` pairs, or null if it would. */
export const featureGatesError = (pairs: string, version: string): string | null =>
  parseFeatureGates(pairs)
    .map((pair) => gateError(pair, version))
    .find((error) => error !== null) ?? null
