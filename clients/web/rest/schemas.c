/* The shapes of bodies and answers, in the notation of schema.h. docs/api/calls.md says what the
 * fields mean. tests/system/web/test_rest_routes.py compares them with what a cluster answers. */
#include "clients/web/rest/schema.h"

#define MARK "ok|off|busy|warning|critical"
#define EVENT_FIELDS                                                                \
    "index,stamp_ms,id,from_code,to_code,code,group_id,operation:int "              \
    "command,object,name,cause:text node,from,to,cause_text,text,group,type:text? " \
    "may_still_run:bool by:Author? ~candidates:[Candidate]"

const struct schema schemas[] = {
    {"Problem", "Why a request was refused (RFC 9457). `code` is the error number of Windows.",
     "title,detail:text status,code:int ~type:text ~advice:text?"},
    {"Login", "`name` and `password` of an account, or a `token`.", "~name,password,token:text"},
    {"Session", "The caller, and how it is known.",
     "name,node:text role:read|operate|full kind:anonymous|password|token|certificate"},
    {"Change", "A change that was accepted. With 202, `index` is the id of its operation.",
     "changed:bool code,index:int detail:text ~warning:text"},
    {"Definition", "What a cluster is to have: see definitions.md.",
     "~cluster:map ~fence,node,network,group:{map}"},
    {"Difference", "An object that is not as it is to be.",
     "action:create|change|delete|keep object,name:text group:text? settings:[Setting] "
     "at_next_start:bool"},
    {"Setting", "A setting that differs; null stands for none.", "name:text from,to:any"},
    {"PlannedStep", "A call of a plan, and the name of its object.", "method,name:text"},
    {"PlannedEffect", "What a plan does to a group.",
     "name,state:text state_before,owner_before,owner,wait:text?"},
    {"PlannedTransition", "A start or stop of a resource that a plan causes.",
     "action:start|stop name,group,node:text"},
    {"Made", "What a PUT has done, or with `dry_run` would do.",
     "index:int? changed,rehearsed,applied:bool "
     "differences:[Difference] steps:[PlannedStep] groups:[PlannedEffect] unmet:[Unmet] "
     "resources:[PlannedTransition] warnings:[text]"},
    {"Unmet", "A resource that is not as the definition wants it, and that no step brings there.",
     "name,group,state,text:text kind:not-started|not-stopped|not-restarted"},
    {"Author", "The command of a client that led to something.",
     "name,kind,command:text key,address,node:text? index,stamp_ms:int"},
    {"Why", "The command that led to a state, and the rule.",
     "index,stamp_ms:int command,cause:text cause_text:text?"},
    {"Candidate", "A node that was considered for a group, and the rule that decided on it.",
     "node:text? rule,text:text value,best:int ~until_ms:int"},
    {"Placement", "How a node was chosen.", "why:Why? chosen:text? candidates:[Candidate]"},
    {"Copy", "How much the answering node knows.",
     "cluster:text node:text? quorum,has_data,had_services,runs_services:bool "
     "as_of_ms,ended_by_ms:int"},

    {"Group", "Resources that move together. Lists have fewer of the fields.",
     "id:int name:text ~state:Online|Offline|Failed|PartialOnline|Pending "
     "~persistent:Online|Offline ~owner,drained_from,ending_resource:text? "
     "~description,cause:text ~preferred,status:[text] ~properties:map ~resources:[Resource] "
     "~state_code,status_code,since_ms,token,Priority,FailoverThreshold,"
     "FailoverPeriod,ending_at_ms,failovers,failovers_since_ms,start_at_ms,rescue_at_ms,"
     "failback_at_ms,refusals_until_ms,cold_start_at_ms:int ~changed_index,wanted_index:int? "
     "~may_still_run,preempted,awaits_owner,recovers:bool "
     "~operation,next_operation:Operation? ~failovers_used_up,obstacle:map? ~why:Why? "
     "~placement,nowhere:Placement"},
    {"GroupPage", "A page of groups. `next` is `after` for the next one, and null at the end.",
     "items:[Group] next:text?"},
    {"GroupSettings",
     "What a group is to be. Properties and `preferred` that are left out go back to their "
     "defaults; `persistent` and resources that are left out stay as they are.",
     "~name:text ~properties:map ~preferred:[text]? ~persistent:Online|Offline? "
     "~resources:[ResourceSettings] ..."},
    {"Resource", "One thing that a group runs. Lists have fewer of the fields.",
     "id:int name,group:text ~type,state,cause:text ~persistent:Online|Offline|inherited "
     "~owner,text,expression,obstacle:text? ~providers,refused,status,type_missing_on:[text] "
     "~possible:[text]? ~properties,pending_properties:map ~why:Why? "
     "~verdict,recovery,notice:map? "
     "~state_code,status_code,since_ms,code,operation,pid,restarts,"
     "restarts_since_ms,restart_at_ms,retry_at_ms,ending_at_ms:int "
     "~changed_index,wanted_index:int? "
     "~locked,waits_turn,retry_early,maintenance,tells_ready,may_still_run:bool"},
    {"ResourcePage", "A page of resources. `next` is `after` for the next one, or null.",
     "items:[Resource] next:text?"},
    {"ResourceSettings",
     "What a resource is to be. What is left out goes back to its default, except for "
     "`persistent`. A new one needs `type`, and `group` or `name`, unless the path has them.",
     "~name,group,type:text ~properties:map ~possible:[text]? ~expression:text? "
     "~persistent:Online|Offline|inherited? ..."},
    {"Output", "What a resource has written. `next` and `node` are for `after` and `after_node`.",
     "node:text? text:text next:int failed_on:map?"},
    {"Node", "A member of the cluster.",
     "id,state_code,status_code,drain_code,incarnation,renewal,level_min,level_max,since_ms,"
     "groups,groups_isolated,groups_in_turn,departures,quarantined_until_ms,fencing_level:int "
     "name,address,disk,state,log,cause,drain,site,rack,fencing:text "
     "role,client_address,exposed,trouble,aio_wanting,version,refused,drain_target:text? "
     "leader,leaving,witness,disk_low,deviant,old_monitor,paused,awaits_fencing,"
     "fencing_required,fenceable:bool tls:bool? "
     "certificate_until_ms,lease_ms,lease_next_ms,types,departures_left:int? "
     "keys,status,capacities,types_missing:[text] interfaces:[Interface] why,fencing_why:Why? "
     "fencing_by:text? loop,lapse:map? properties:map ~changed_index:int?"},
    {"Network", "A subnet that nodes are in.",
     "id,prefix_length,state_code,role:int name,address,state:text carries_cluster:bool "
     "properties:map interfaces:[Interface]"},
    {"Interface", "An address of a node in a network.",
     "id,network_id,prefix_length,state_code:int carries_cluster:bool "
     "name,node,network,adapter,address,hardware_address,state:text"},
    {"Type", "A type of resources, with the properties that it takes.",
     "name:text alias,description,member_of:text? nodes,missing_on,common:[text] "
     "properties,common_properties:[map] ~in_use:bool ~family,shorthand,shorthand_property:text? "
     "~looks_alive_ms,is_alive_ms,ending_ms:int ~instruction:map?"},

    {"Operation",
     "What a group or a drain is doing, or, once it has `ended`, its `outcome`. A drain has "
     "`node`, and no `group`.",
     "id,since_ms:int by:Author? ~ended,watched,queued,returning,cancelled:bool "
     "~outcome:done|failed|cancelled|aborted ~code,ended_ms,decided_ms,flags:int "
     "~kind,group,node,state,cause,end_cause,fault,fault_node,text,message:text "
     "~owner,target,source,resource,cause_text,wait,wait_text,end_text:text?"},
    {"Event", "A change of state. Numbers have no gaps, and are equal on all nodes.",
     "number:int " EVENT_FIELDS},
    {"AttentionItem", "One thing that needs care.",
     "key,kind,object,text:text severity:critical|warning|notice names:[text] "
     "count,since_ms,until_ms:int does,advice:text? ~resource:text? title:text "
     "detail:text? actions:[map]"},
    {"Attention", "What needs care, the worst first.",
     "index:int quorum:bool copy:Copy items:[AttentionItem]"},
    {"Status", "The cluster with its nodes and groups.",
     "name:text node,leader,read_only,copies_differ,open_at:text? certificate_until_ms:int? "
     "epoch,term,index,voters,voters_up,level,level_possible:int refused_by:[map] "
     "maintenance:[text] quorum,secured:bool copy:Copy nodes:[Node] groups:[Group]"},
    {"Cluster", "The settings of the cluster.",
     "name:text epoch,index,level,level_possible:int copy:Copy properties,timing:map "
     "voters:fixed|automatic ~changed_index,removed_index:int?"},
    {"Explanation", "Why a group, resource or node is as it is.",
     "kind:group|resource|node index,now_ms:int copy:Copy node:Node asked:Author? ~group:Group "
     "~resource,stays:text? ~former:map? ~groups,failures:[map]"},
    {"History", "The state at an earlier time.",
     "index,time_ms:int quorum:bool nodes:[Node] groups:[Group] resources:[Resource] "
     "events:[Event]"},
    {"Overview", "All that the console shows at first.",
     "name:text node,leader:text? index,now_ms:int quorum,past:bool copy:Copy? "
     "verdict,counts:map attention:[AttentionItem] nodes,unplaced:[map] stories:[Story]"},
    {"Story", "A cause with its effects on groups.",
     "id,index,stamp_ms,position,latest_ms,count:int mark:" MARK " kind,title,object:text "
     "name,text:text? by:Author? incomplete:bool effects:[map] ~events:[Event] ~more_events:bool"},
    {"Risk", "What the loss of each node would do now.",
     "index:int mark:" MARK " text:text current,quorum:bool nodes:[map]"},

    {"Step", "A changing call, with its parameters beside `method`.", "method:text ..."},
    {"StepReply", "What a step would be answered.",
     "code:int name,message,detail:text ~warning:text"},
    {"Effect", "What would become of a group.",
     "name,state,persistent,cause:text owner,owner_before,state_before,wait,stays:text? "
     "may_still_run:bool ~anyway,ends_maintenance:bool"},
    {"RehearsedEvent", "An event that would happen.", "after_ms:int " EVENT_FIELDS},
    {"Rehearsal", "What would happen. Nothing was changed. Without `quorum`, all groups end.",
     "index,began_ms,horizon_ms,after_ms,dropped:int next_ms:int? quorum:bool ~outdated:bool "
     "end:settled|horizon|limit|no-quorum replies:[StepReply] groups:[Effect] "
     "changes:[RehearsedEvent]"},

    {"RegistryValue", "A value of the registry.", "type:int ~name:text ~size:int ~data:bytes?"},
    {"RegistryKey", "A key of the registry.",
     "key:text written_ms:int subkeys:[map] values:[RegistryValue]"},
    {"RegistryRead", "The name of a value of the registry.", "key:text ~value:text"},
    {"RegistryStep", "A change of the registry, or a condition.",
     "do,key:text ~value:text ~type:int ~data:bytes"},
    {0},
};
