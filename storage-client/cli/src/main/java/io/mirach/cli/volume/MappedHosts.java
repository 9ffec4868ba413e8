package io.mirach.cli.volume;

import io.mirach.admin.HostOrderView;
import io.mirach.model.ShellWord;
import java.util.List;

/** What commands say when host orders are in their way. */
final class MappedHosts {
    private MappedHosts() {}

    /**
     * @param orders of one volume; at least one
     */
    static String finding(List<HostOrderView> orders) {
        return "volume "
                + orders.get(0).volume()
                + " is mapped for host "
                + orders.get(0).host()
                + (orders.size() > 1 ? " and " + (orders.size() - 1) + " more" : "");
    }

    static String remedy(HostOrderView order) {
        return "run 'mirach unmap "
                + order.volume()
                + "' there, or fence it with 'mirach detach "
                + order.volume()
                + " --host "
                + ShellWord.of(order.host())
                + "'";
    }
}
