"""Simulates clusters with random faults, and compares the sidecars' answers with the truth.

The runs have three or five voters, writes, maintenances with clocks that differ, sidecars without reports,
and firewalls. Some have non-voters, or a sidecar that lacks the restart time and the write probe of the
others. A fifth of them have an incident of about two minutes, in which sidecars die, pause and restart, and
hosts reboot. Others have unannounced restarts, outages in bursts, slow links, or a lasting fault that loses a
witness. Most have a restart time of 45 s. The sidecars run the product's code until their last alert has
ended. ``lab.delivery`` models the way to the receiver: scrapes every 5, 15 and 60 s, a ``group_wait`` of 1
and 30 s, with and without direct alerts.

With ``--family write-faults``, a seed stands for another scenario: disks on which a write takes 1.6, 3 or 10
s, sidecars whose API port is closed or whose token is rejected, or a different outage shortly after a repair.
A quarter of these clusters have a single sidecar. A write that takes more than 5 s has failed. Without the
write probe, no sidecar can see slow disks, so no page is due for them.

With ``--family firewalls``, a seed stands for a lasting firewall for the Raft port: on one host, for outgoing
or incoming connections or both, on two hosts at once, or for one link in one direction. One of five voters
can be dead too. Each title must then name the hosts of the firewalls, and no title or step may blame another
one. One of three voters that can't open connections must page.

With ``--family bad-times``, a seed stands for one of these: outages or slow writes that come and go for
twelve minutes, writes that always take about 5 s, a revoked token in a busy cluster whose leader may then
hang, or a firewall that spares the open connections. Without a token, a secured server shows only its
indexes, and perhaps its leader. A page is then due after a minute without a commit.

With ``--family in-turn``, the leaders hang or freeze one after the other. With ``--family worsening``, a
firewall spares the open connections, and writes stop later for another reason.

With ``--family data``, a busy leader is cut off, paused or restarted, and keeps entries that are not
committed. Meanwhile, other servers restart, sidecars lose their store, and reports come late.

With ``--family restarts``, an operator restarts the servers in turn, each after its yes, and writes if the
answer needs that. A voter applies nothing, has a hung disk in an idle cluster, or does not come back from its
restart. Its sidecar can die too. Only the answers are judged here, and no states or notifications.

Each sidecar is asked twice per second. Its answer may be about the last 5 s, because it needs that long to
notice a change. The rules:

* A restart that is called safe keeps the quorum, and no two maintenances may begin at the same time. With
  reports turned off, a yes may assume the links between the other voters, if it states that.
* No yes needs a voter that has failed to return from a restart, or that could not store or apply an entry for
  16 s. It needs all other voters. The repair of a faulty server is exempt.
* If writes fail for 30 s, or the next failure would stop them for a minute without a maintenance, a page
  follows within 30 s. It fires without a gap until that is over, and no sidecar reports ``ok``. If a voter
  restarts in that minute and its main loop stays silent, the time to catch up replaces the minute.
  The restart time is added to both. It begins again only after an outage that has paged.
* No resolved message claims a repair while its fault lasts, and a reboot ends no ticket about a disk.
* Each notification needs a person, as in the examination: none in routine work, none about a healthy member,
  no second one unless the effect got worse, and none after the repair. Each ends within 90 s of the repair.
  An alert that counts bad seconds first needs the calm time that docs/development/timing.md states.
* One incident pages once. It ends when writes have worked for a minute. A further page needs a graver effect,
  or another alert for an outage of 45 s. After "Writes work, but may stop", an outage needs a new message.
* What the pager last heard is true. Once a page is due, the person believes nothing better. A first page
  claims nothing worse than what was true just before it, and no firing message says that it has ended.
* Writes that are slow, but work, do not page. Nor does a revoked token while the commits go on.
* Three slow or blocked minutes of fifteen notify, and five blocked minutes page.
* No view or message calls writes blocked while they work, and the write probes show that.
* Each start and duration of an outage is true within 10 s or a tenth: in the views, the resolved messages,
  the counter of blocked seconds, and the periods of ``report``. Writes of 2 to 5 s may count as blocked in
  the last two. Outages that are less than 10 s apart may be stated as one.
* While a leader commits, no sidecar has a ``peers.json``, or reports the quorum as lost.
* No sidecar reports lost data, unless a committed entry was lost.
* Sidecars that receive the reports of the same sidecars agree on leader, writes and problems within 4 s.
  They are not compared while one of them still counts a late report.
* No yes for a working voter relies on a voter that has dropped out in the last 30 s, or 90 s after three
  dropouts. When all faults are over, each restart is called safe, or only waits for that time or a page.
* With five voters, reports and no firewall, each member has its expected state.

With ``--twice``, each incident is played twice, with more than 15 minutes of calm between. The only rule is
then that both plays have the same notifications and figures.
"""
