// SPDX-License-Identifier: Apache-2.0

package v1beta2

// Each condition type and reason has one constant here, shared by all kinds. Its name is the value followed by
// Condition or Reason. Types and reasons that only one sibling group uses are in that group's package.

// Condition types that several kinds share. True is the desired status unless the comment states otherwise.
const (
	// AvailableCondition: the object can be used.
	AvailableCondition = "Available"

	// ReadyCondition: the object and the resource that it represents are working.
	ReadyCondition = "Ready"

	// UpToDateCondition: the Machine matches its owner's spec. The owner sets it.
	UpToDateCondition = "UpToDate"

	// BootstrapConfigReadyCondition mirrors Ready of the bootstrap object.
	BootstrapConfigReadyCondition = "BootstrapConfigReady"

	// InfrastructureReadyCondition mirrors Ready of the infrastructure object.
	InfrastructureReadyCondition = "InfrastructureReady"

	// MachinesReadyCondition summarizes Ready of all Machines.
	MachinesReadyCondition = "MachinesReady"

	// MachinesUpToDateCondition summarizes UpToDate of all Machines.
	MachinesUpToDateCondition = "MachinesUpToDate"

	// RollingOutCondition is True while Machines are being replaced. The desired status is False.
	RollingOutCondition = "RollingOut"

	// ScalingUpCondition is True while there are too few Machines. The desired status is False.
	ScalingUpCondition = "ScalingUp"

	// ScalingDownCondition is True while there are too many Machines. The desired status is False.
	ScalingDownCondition = "ScalingDown"

	// RemediatingCondition is True while unhealthy Machines are being replaced. The desired status is False.
	RemediatingCondition = "Remediating"

	// DeletingCondition is True while the object is being deleted. The desired status is False.
	DeletingCondition = "Deleting"

	// ReconcilingCondition is True until the object has reached its spec. Flux reads it. The desired status is False.
	ReconcilingCondition = "Reconciling"

	// PausedCondition is True while controllers do not act on the object. Neither status indicates a problem.
	PausedCondition = "Paused"

	// CertificatesExpiringCondition is True when a certificate that the cluster needs expires soon, or has expired, and
	// only a user can renew it. The desired status is False. It is set once the expiry of a certificate is known.
	CertificatesExpiringCondition = "CertificatesExpiring"
)

// Condition types of a Cluster.
const (
	// TopologyReconciledCondition: the objects of a managed topology match the ClusterClass.
	TopologyReconciledCondition = "TopologyReconciled"

	// ControlPlaneInitializedCondition is True once the API server has answered for the first time, and stays True.
	ControlPlaneInitializedCondition = "ControlPlaneInitialized"

	// ControlPlaneAvailableCondition mirrors Available of the control-plane object.
	ControlPlaneAvailableCondition = "ControlPlaneAvailable"

	// WorkersAvailableCondition summarizes Available of all groups of workers.
	WorkersAvailableCondition = "WorkersAvailable"

	// ControlPlaneMachinesReadyCondition summarizes Ready of the control-plane Machines.
	ControlPlaneMachinesReadyCondition = "ControlPlaneMachinesReady"

	// WorkerMachinesReadyCondition summarizes Ready of the worker Machines.
	WorkerMachinesReadyCondition = "WorkerMachinesReady"

	// ControlPlaneMachinesUpToDateCondition summarizes UpToDate of the control-plane Machines.
	ControlPlaneMachinesUpToDateCondition = "ControlPlaneMachinesUpToDate"

	// WorkerMachinesUpToDateCondition summarizes UpToDate of the worker Machines.
	WorkerMachinesUpToDateCondition = "WorkerMachinesUpToDate"

	// RemoteConnectionProbeCondition: the manager can reach the API server of the workload cluster.
	RemoteConnectionProbeCondition = "RemoteConnectionProbe"
)

// Condition types of a Machine.
const (
	// UpdatingCondition is True while the Machine is being updated in place. The desired status is False.
	UpdatingCondition = "Updating"

	// NodeReadyCondition mirrors Ready of the Node.
	NodeReadyCondition = "NodeReady"

	// NodeHealthyCondition: the Node is Ready and reports no pressure conditions.
	NodeHealthyCondition = "NodeHealthy"

	// HealthCheckSucceededCondition: a health check found the Machine healthy. It is set only on Machines that a health
	// check covers.
	HealthCheckSucceededCondition = "HealthCheckSucceeded"

	// OwnerRemediatedCondition requests a replacement from the Machine's owner when it is False. The owner reports its
	// progress in it.
	OwnerRemediatedCondition = "OwnerRemediated"

	// ExternallyRemediatedCondition is False while another object is remediating the Machine.
	ExternallyRemediatedCondition = "ExternallyRemediated"
)

// Reasons that several conditions share.
const (
	AvailableReason        = "Available"
	NotAvailableReason     = "NotAvailable"
	AvailableUnknownReason = "AvailableUnknown"

	ReadyReason        = "Ready"
	NotReadyReason     = "NotReady"
	ReadyUnknownReason = "ReadyUnknown"

	UpToDateReason        = "UpToDate"
	NotUpToDateReason     = "NotUpToDate"
	UpToDateUnknownReason = "UpToDateUnknown"

	RollingOutReason        = "RollingOut"
	NotRollingOutReason     = "NotRollingOut"
	RollingOutUnknownReason = "RollingOutUnknown"

	ScalingUpReason        = "ScalingUp"
	NotScalingUpReason     = "NotScalingUp"
	ScalingUpUnknownReason = "ScalingUpUnknown"

	ScalingDownReason        = "ScalingDown"
	NotScalingDownReason     = "NotScalingDown"
	ScalingDownUnknownReason = "ScalingDownUnknown"

	RemediatingReason    = "Remediating"
	NotRemediatingReason = "NotRemediating"

	DeletingReason          = "Deleting"
	NotDeletingReason       = "NotDeleting"
	DeletionCompletedReason = "DeletionCompleted"

	ProgressingReason = "Progressing"

	PausedReason    = "Paused"
	NotPausedReason = "NotPaused"

	// CertificatesExpiringReason and CertificatesExpiredReason are also the reasons of events. RenewalScheduledReason: a
	// certificate expires soon, and a controller renews it before.
	CertificatesExpiringReason = "CertificatesExpiring"
	CertificatesExpiredReason  = "CertificatesExpired"
	RenewalScheduledReason     = "RenewalScheduled"
	NotExpiringReason          = "NotExpiring"

	InitializedReason    = "Initialized"
	NotInitializedReason = "NotInitialized"

	ProvisionedReason    = "Provisioned"
	NotProvisionedReason = "NotProvisioned"

	// NoReplicasReason: there are no Machines to summarize.
	NoReplicasReason = "NoReplicas"

	// NoWorkersReason: the Cluster has no workers to summarize.
	NoWorkersReason = "NoWorkers"

	// WaitingForReplicasSetReason: spec.replicas is not set.
	WaitingForReplicasSetReason = "WaitingForReplicasSet"

	// WaitingForAvailableReplicasSetReason: status.availableReplicas is not set.
	WaitingForAvailableReplicasSetReason = "WaitingForAvailableReplicasSet"

	// InvalidConditionReportedReason: the condition to mirror is malformed.
	InvalidConditionReportedReason = "InvalidConditionReported"

	// InternalErrorReason: an unexpected error occurred; the manager's log has the details.
	InternalErrorReason = "InternalError"

	// ObjectDoesNotExistReason: a referenced object does not exist and was never observed.
	ObjectDoesNotExistReason = "ObjectDoesNotExist"

	// ObjectDeletedReason: a referenced object existed before and was deleted.
	ObjectDeletedReason = "ObjectDeleted"

	// ConnectionDownReason: the workload cluster is unreachable.
	ConnectionDownReason = "ConnectionDown"

	// InspectionFailedReason: the workload cluster is reachable, but reading its state failed.
	InspectionFailedReason = "InspectionFailed"

	WaitingForClusterInfrastructureReadyReason = "WaitingForClusterInfrastructureReady"
	WaitingForControlPlaneInitializedReason    = "WaitingForControlPlaneInitialized"
	WaitingForBootstrapDataReason              = "WaitingForBootstrapData"
)

// Reasons of a Cluster's conditions: the steps of its deletion, in order, and the reasons of RemoteConnectionProbe.
const (
	WaitingForBeforeDeleteHookReason       = "WaitingForBeforeDeleteHook"
	WaitingForWorkersDeletionReason        = "WaitingForWorkersDeletion"
	WaitingForControlPlaneDeletionReason   = "WaitingForControlPlaneDeletion"
	WaitingForInfrastructureDeletionReason = "WaitingForInfrastructureDeletion"

	ProbeSucceededReason = "ProbeSucceeded"
	ProbeFailedReason    = "ProbeFailed"
)

// Reasons of a Cluster's TopologyReconciled condition.
const (
	ReconcileSucceededReason                = "ReconcileSucceeded"
	ReconcileFailedReason                   = "ReconcileFailed"
	ClusterCreatingReason                   = "ClusterCreating"
	ClusterUpgradingReason                  = "ClusterUpgrading"
	ClusterClassNotReconciledReason         = "ClusterClassNotReconciled"
	ControlPlaneUpgradePendingReason        = "ControlPlaneUpgradePending"
	MachineDeploymentsCreatePendingReason   = "MachineDeploymentsCreatePending"
	MachineDeploymentsUpgradePendingReason  = "MachineDeploymentsUpgradePending"
	MachineDeploymentsUpgradeDeferredReason = "MachineDeploymentsUpgradeDeferred"
	MachinePoolsCreatePendingReason         = "MachinePoolsCreatePending"
	MachinePoolsUpgradePendingReason        = "MachinePoolsUpgradePending"
	MachinePoolsUpgradeDeferredReason       = "MachinePoolsUpgradeDeferred"
	LifecycleHookBlockingReason             = "LifecycleHookBlocking"
)

// Reasons of a Machine's conditions.
const (
	// WaitingForMinReadySecondsReason: the Machine has been Ready for less than minReadySeconds.
	WaitingForMinReadySecondsReason = "WaitingForMinReadySeconds"

	// DataSecretProvidedReason: the Machine refers to a Secret with bootstrap data, so there is no bootstrap object to
	// mirror.
	DataSecretProvidedReason = "DataSecretProvided"

	UpdatingReason            = "Updating"
	NotUpdatingReason         = "NotUpdating"
	InPlaceUpdatingReason     = "InPlaceUpdating"
	InPlaceUpdateFailedReason = "InPlaceUpdateFailed"

	NodeReadyReason        = "NodeReady"
	NodeNotReadyReason     = "NodeNotReady"
	NodeReadyUnknownReason = "NodeReadyUnknown"

	NodeHealthyReason        = "NodeHealthy"
	NodeNotHealthyReason     = "NodeNotHealthy"
	NodeHealthyUnknownReason = "NodeHealthyUnknown"

	// NodeDoesNotExistReason: the Machine has no Node yet.
	NodeDoesNotExistReason = "NodeDoesNotExist"

	// NodeDeletedReason: the Machine had a Node, which was deleted.
	NodeDeletedReason = "NodeDeleted"

	HealthCheckSucceededReason             = "HealthCheckSucceeded"
	UnhealthyNodeReason                    = "UnhealthyNode"
	UnhealthyMachineReason                 = "UnhealthyMachine"
	NodeStartupTimeoutReason               = "NodeStartupTimeout"
	HasRemediateAnnotationReason           = "HasRemediateAnnotation"
	WaitingForRemediationReason            = "WaitingForRemediation"
	RemediationTemplateNotFoundReason      = "RemediationTemplateNotFound"
	RemediationRequestCreationFailedReason = "RemediationRequestCreationFailed"

	// CannotBeRemediatedReason, RemediationDeferredReason and MachineDeletingReason are the owner's responses to a
	// remediation request.
	CannotBeRemediatedReason  = "CannotBeRemediated"
	RemediationDeferredReason = "RemediationDeferred"
	MachineDeletingReason     = "MachineDeleting"

	// The steps of a deletion, in order. WaitingForInfrastructureDeletionReason follows the pre-terminate hooks.
	WaitingForPreDrainHookReason      = "WaitingForPreDrainHook"
	DrainingNodeReason                = "DrainingNode"
	WaitingForVolumeDetachReason      = "WaitingForVolumeDetach"
	WaitingForPreTerminateHookReason  = "WaitingForPreTerminateHook"
	WaitingForBootstrapDeletionReason = "WaitingForBootstrapDeletion"
	DeletingNodeReason                = "DeletingNode"
)

// Conditions that an object has only while they are True.
const (
	// SetAsideCondition: a controller does not reconcile the object, because that crashed the process.
	SetAsideCondition     = "SetAside"
	RepeatedCrashesReason = "RepeatedCrashes"

	// FieldsIgnoredCondition: objects of the Cluster use fields without effect.
	FieldsIgnoredCondition = "FieldsIgnored"
)

// Condition types and reasons of a ClusterClass.
const (
	// VariablesReadyCondition: the schemas of the variables are valid.
	VariablesReadyCondition       = "VariablesReady"
	VariablesReadyReason          = "VariablesReady"
	VariableDiscoveryFailedReason = "VariableDiscoveryFailed"

	// ValidCondition: the patches, rules, naming templates and versions of the class have no mistake that shows without a Cluster.
	ValidCondition    = "Valid"
	ValidReason       = "Valid"
	HasMistakesReason = "HasMistakes"

	// RefVersionsUpToDateCondition: the class refers to templates in the API versions that their providers serve.
	RefVersionsUpToDateCondition = "RefVersionsUpToDate"
	RefVersionsUpToDateReason    = "RefVersionsUpToDate"
	RefVersionsNotUpToDateReason = "RefVersionsNotUpToDate"
)

// Reasons of conditions that mirror the object of a provider.
const (
	// TerminalFailureReason means that the object has status.failureReason or status.failureMessage.
	TerminalFailureReason = "TerminalFailure"
	// ProviderUnavailableReason means that the object waits for a provider that does not run.
	ProviderUnavailableReason = "ProviderUnavailable"
	// WebhookUnavailableReason means that the API server refuses a write because a webhook does not answer.
	WebhookUnavailableReason = "WebhookUnavailable"
)
